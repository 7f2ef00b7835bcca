"""The plans of MariaDB and PostgreSQL for the common questions have indexes: src/accounting/store/plans_test.cpp on a private server of each.
And MariaDB's rows are read whole: src/accounting/store/select_list_test.cpp."""

import unittest

from harness.accounted import MariaDb, PostgreSql, store_test
from harness.cluster import main


class Plans(unittest.TestCase):
    def test_of_mariadb(self):
        store_test("Plans", MariaDb)

    def test_of_postgresql(self):
        store_test("Plans", PostgreSql)


class WholeRows(unittest.TestCase):
    def test_of_mariadb(self):
        store_test("WholeRows", MariaDb)


if __name__ == "__main__":
    main()
