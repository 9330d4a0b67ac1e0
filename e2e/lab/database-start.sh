#!/bin/sh
# The entrypoint of the lab's database images. It initializes them like the official images, as far as tests need it.
set -e
value() { eval "v=\${$1:-} f=\${$1_FILE:-}"; [ -n "$v" ] || [ -z "$f" ] || v=$(cat "$f"); printf %s "$v"; }
as="setpriv --init-groups --reuid"
# Runs the init scripts. The arguments are the client command that reads SQL from stdin.
initialize() {
  ls /docker-entrypoint-initdb.d >/dev/null
  for script in /docker-entrypoint-initdb.d/*; do
    case $script in *.sh) . "$script" ;; *.sql) "$@" <"$script" ;; esac
  done
}

case $1 in -* | *.conf) set -- "$LAB_SERVER" "$@" ;; esac
case $1 in
  postgres)
    mkdir -p "$PGDATA" /run/postgresql; chmod 700 "$PGDATA"; chown -R postgres: "$PGDATA" /run/postgresql
    if [ ! -s "$PGDATA/PG_VERSION" ]; then
      user=$(value POSTGRES_USER); user=${user:-postgres}; name=$(value POSTGRES_DB); name=${name:-$user}
      [ -n "$(value POSTGRES_PASSWORD)" ] || { echo 'POSTGRES_PASSWORD is not set' >&2; exit 1; }
      value POSTGRES_PASSWORD >/run/password; chown postgres: /run/password
      $as postgres --regid postgres initdb --username="$user" --pwfile=/run/password -D "$PGDATA" $POSTGRES_INITDB_ARGS >/dev/null
      rm /run/password
      printf '\nhost all all all scram-sha-256\n' >>"$PGDATA/pg_hba.conf"
      options=$(shift; for word; do printf "'%s' " "$word"; done)
      PGPASSWORD=$(value POSTGRES_PASSWORD); export PGPASSWORD
      $as postgres --regid postgres pg_ctl -D "$PGDATA" -o "$options -c listen_addresses='' -p ${PGPORT:-5432}" -w start >/dev/null
      [ "$name" = postgres ] || $as postgres --regid postgres psql -qU "$user" -d postgres -c "CREATE DATABASE \"$name\""
      initialize psql -qU "$user" -d "$name" -p "${PGPORT:-5432}" -v ON_ERROR_STOP=1
      sleep 1   # the temporary server must not be mistaken for the final one
      $as postgres --regid postgres pg_ctl -D "$PGDATA" -m fast -w stop >/dev/null
      unset PGPASSWORD
    fi
    # Like the official image, this one is stopped with SIGINT, which triggers PostgreSQL's fast shutdown.
    exec $as postgres --regid postgres "$@" -c "listen_addresses=*" ;;
  mariadbd)
    data=/var/lib/mysql; for word; do case $word in --datadir=*) data=${word#*=} ;; esac; done
    mkdir -p "$data" /run/mysqld; chown -R mysql: "$data" /run/mysqld
    if [ ! -d "$data/mysql" ]; then
      root=$(value MARIADB_ROOT_PASSWORD); root=${root:-$(value MYSQL_ROOT_PASSWORD)}
      random=${MARIADB_RANDOM_ROOT_PASSWORD:-${MYSQL_RANDOM_ROOT_PASSWORD:-}}
      [ -z "$random" ] || root=$(head -c 16 /dev/urandom | md5sum | head -c 32)
      [ -n "$root" ] || { echo 'MARIADB_ROOT_PASSWORD is not set' >&2; exit 1; }
      mariadb-install-db --user=mysql --datadir="$data" --auth-root-authentication-method=normal --skip-test-db >/dev/null
      $as mysql --regid mysql "$@" --skip-networking & server=$!
      until mariadb -uroot -e 'DO 1' 2>/dev/null; do sleep 0.2; done
      check=$(head -c 16 /dev/urandom | md5sum | head -c 32)
      {
        name=$(value MARIADB_DATABASE); name=${name:-$(value MYSQL_DATABASE)}
        user=$(value MARIADB_USER); user=${user:-$(value MYSQL_USER)}
        password=$(value MARIADB_PASSWORD); password=${password:-$(value MYSQL_PASSWORD)}
        [ -z "$name" ] || echo "CREATE DATABASE \`$name\`;"
        [ -z "$user" ] || echo "CREATE USER '$user'@'%' IDENTIFIED BY '$password'; GRANT ALL ON \`$name\`.* TO '$user'@'%';"
        for host in 127.0.0.1 ::1 localhost; do echo "CREATE USER healthcheck@'$host' IDENTIFIED BY '$check';"; done
        echo "CREATE USER root@'%' IDENTIFIED BY '$root'; GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;"
        echo "SET PASSWORD FOR root@localhost = PASSWORD('$root');"
      } | mariadb -uroot
      name=$(value MARIADB_DATABASE); name=${name:-$(value MYSQL_DATABASE)}
      initialize env MYSQL_PWD="$root" mariadb -uroot ${name:+"$name"}
      printf '[mariadb-client]\nuser=healthcheck\npassword=%s\n' "$check" >"$data/.my-healthcheck.cnf"
      chown mysql: "$data/.my-healthcheck.cnf"; chmod 600 "$data/.my-healthcheck.cnf"
      kill "$server"; wait "$server" || true
    fi
    exec $as mysql --regid mysql "$@" --bind-address='*' ;;
  redis-server)
    chown -R redis: .
    exec $as redis --regid redis "$@" --protected-mode no ;;
  *) exec "$@" ;;
esac
