"""flurmdbd goes on where it was interrupted while it changed its tables: MariaDB keeps each such change at once."""

import unittest

from harness.accounted import Accounted, MariaDb, PostgreSql, store_test
from harness.cluster import kill, main

# What a death between two statements leaves, and whether what was kept is still there.
SCHEMA = "update meta set value = {} where name = 'schema'"
LEFT = (("a column, not noted yet", SCHEMA.format(7), True),
        ("a column without its index", "drop index jobs_by_sluid on jobs; " + SCHEMA.format(6), True),
        ("the first table", "drop database acct; create database acct; use acct; create table meta "
                            "(name varchar(190) not null, value bigint not null, primary key (name))", False))


class OnMariaDb(Accounted):
    def __init__(self):
        super().__init__(1, ours=True)
        if not self.database:
            self.database = MariaDb(self.folder + "/database")
        self.store = "mysql"


class InterruptedUpgrade(unittest.TestCase):
    def test_behind_each_statement_on_mariadb(self):
        store_test("Migrations", MariaDb)

    def test_behind_each_statement_on_postgresql(self):
        store_test("Migrations", PostgreSql)

    def test_it_goes_on(self):
        with OnMariaDb() as c:
            c.sacctmgr("add", "account", "science")
            newest = c.database.sql("select value from acct.meta where name = 'schema'").stdout
            for what, sql, keeps in LEFT:
                with self.subTest(what):
                    kill(c.pid("flurmdbd"))
                    done = c.database.sql("use acct; " + sql)
                    self.assertEqual(done.stderr, "")
                    if keeps:
                        c.local_up()
                    else:  # the controller refuses an empty database, and does not register
                        self.assertEqual(c.local("up").returncode, 0)
                    self.assertEqual(c.database.sql("select value from acct.meta where name = 'schema'").stdout, newest)
                    accounts = [row["Account"] for row in c.table("account")]
                    self.assertEqual("science" in accounts, keeps)
                    self.assertIn("root", accounts)


if __name__ == "__main__":
    main()
