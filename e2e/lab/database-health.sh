#!/bin/sh
# The healthcheck.sh of the lab's MariaDB. It logs in over the socket and TCP with the settings saved by the first start.
set -e
for protocol in socket tcp; do
  mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf --skip-ssl --protocol=$protocol -e 'DO 1'
done
