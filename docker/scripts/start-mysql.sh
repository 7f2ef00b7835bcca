#!/bin/bash
# The database of slurmdbd. It asks for no password: only the environment's own network reaches it.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

install -d -o mysql -g mysql /var/lib/accounting /run/mysqld
options=(--no-defaults --user=mysql --datadir=/var/lib/accounting --tmpdir=/run/mysqld)
[ -d /var/lib/accounting/mysql ] || mariadb-install-db "${options[@]}"
exec mariadbd "${options[@]}" --skip-grant-tables
