#!/bin/sh
# The entrypoint of the lab's database images. It initializes them like the official images, as far as tests need it.
# As root, it gives the data folder to the image's account and switches to that account. Any other user gets no help.
set -e
# Sets the variable $1 from the first of the named variables, or of their _FILE variants, that has a value.
read_setting() {
  for name; do
    eval "value=\${$name:-} file=\${${name}_FILE:-}"
    [ -n "$value" ] || [ -z "$file" ] || value=$(cat "$file")
    [ -z "$value" ] || { export "$1=$value"; return; }
  done
}
# $1 account, $2 data folder, then the command
drop_root() {
  [ "$(id -u)" = 0 ] || return 0
  account=$1; chown -R "$account" "$2"; shift 2
  exec setpriv --init-groups --reuid "$account" --regid "$account" "$0" "$@"
}
# Runs the init scripts. The arguments are the client command that reads SQL from stdin.
initialize() {
  ls /docker-entrypoint-initdb.d >/dev/null
  for script in /docker-entrypoint-initdb.d/*; do
    case $script in *.sh) . "$script" ;; *.sql) "$@" <"$script" ;; esac
  done
}
# initdb refuses a user without an entry in /etc/passwd. No other program gets this temporary entry.
with_passwd_entry() (
  if ! getent passwd "$(id -u)" >/dev/null; then
    echo "postgres:x:$(id -u):$(id -g)::/:/bin/sh" >/tmp/passwd
    export LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD=/tmp/passwd NSS_WRAPPER_GROUP=/etc/group
  fi
  exec "$@"
)
random_password() { head -c 16 /dev/urandom | md5sum | head -c 32; }

case $1 in -* | *.conf) set -- "$LAB_SERVER" "$@" ;; esac
case $1 in
  postgres)
    for setting in USER DB PASSWORD; do read_setting "POSTGRES_$setting"; done
    mkdir -p "$PGDATA"; chmod 700 "$PGDATA" || true
    drop_root postgres "$PGDATA" "$@"
    if [ ! -s "$PGDATA/PG_VERSION" ]; then
      user=${POSTGRES_USER:-postgres}; database=${POSTGRES_DB:-$user}
      [ -n "$POSTGRES_PASSWORD" ] || { echo 'POSTGRES_PASSWORD is not set' >&2; exit 1; }
      printf %s "$POSTGRES_PASSWORD" | with_passwd_entry initdb --username="$user" --pwfile=/dev/stdin $POSTGRES_INITDB_ARGS >/dev/null
      printf '\nhost all all all scram-sha-256\n' >>"$PGDATA/pg_hba.conf"
      options=$(shift; for word; do printf "'%s' " "$word"; done)
      export PGPASSWORD="$POSTGRES_PASSWORD"
      pg_ctl -o "$options -c listen_addresses='' -p ${PGPORT:-5432}" -w start >/dev/null
      [ "$database" = postgres ] || psql -qU "$user" -d postgres -c "CREATE DATABASE \"$database\""
      initialize psql -qU "$user" -d "$database" -p "${PGPORT:-5432}" -v ON_ERROR_STOP=1
      sleep 1   # the temporary server must not be mistaken for the final one
      pg_ctl -m fast -w stop >/dev/null
      unset PGPASSWORD
    fi
    # Like the official image, this one is stopped with SIGINT, which triggers PostgreSQL's fast shutdown.
    exec "$@" -c "listen_addresses=*" ;;
  mariadbd)
    for setting in ROOT_PASSWORD RANDOM_ROOT_PASSWORD DATABASE USER PASSWORD; do read_setting "MARIADB_$setting" "MYSQL_$setting"; done
    data=/var/lib/mysql; for word; do case $word in --datadir=*) data=${word#*=} ;; esac; done
    mkdir -p "$data"
    drop_root mysql "$data" "$@"
    if [ ! -d "$data/mysql" ]; then
      root=$MARIADB_ROOT_PASSWORD database=$MARIADB_DATABASE user=$MARIADB_USER check=$(random_password)
      [ -z "$MARIADB_RANDOM_ROOT_PASSWORD" ] || root=$(random_password)
      [ -n "$root" ] || { echo 'MARIADB_ROOT_PASSWORD is not set' >&2; exit 1; }
      (shift; mariadb-install-db --datadir="$data" --auth-root-authentication-method=normal --skip-test-db "$@" >/dev/null)
      "$@" --skip-networking & server=$!
      until mariadb -uroot -e 'DO 1' 2>/dev/null; do kill -0 "$server"; sleep 0.2; done
      {
        [ -z "$database" ] || echo "CREATE DATABASE \`$database\`;"
        [ -z "$user" ] || echo "CREATE USER '$user'@'%' IDENTIFIED BY '$MARIADB_PASSWORD'; GRANT ALL ON \`$database\`.* TO '$user'@'%';"
        for host in 127.0.0.1 ::1 localhost; do echo "CREATE USER healthcheck@'$host' IDENTIFIED BY '$check';"; done
        echo "CREATE USER root@'%' IDENTIFIED BY '$root'; GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;"
        echo "SET PASSWORD FOR root@localhost = PASSWORD('$root');"
      } | mariadb -uroot
      initialize env MYSQL_PWD="$root" mariadb -uroot ${database:+"$database"}
      (umask 077; printf '[mariadb-client]\nuser=healthcheck\npassword=%s\n' "$check" >"$data/.my-healthcheck.cnf")
      kill "$server"; wait "$server" || true
    fi
    exec "$@" --bind-address='*' ;;
  redis-server)
    drop_root redis . "$@"
    umask 077
    exec "$@" --protected-mode no ;;
  *) exec "$@" ;;
esac
