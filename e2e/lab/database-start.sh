#!/bin/sh
# The entrypoint of the lab's database images. It initializes them like the official images, as far as tests need it.
# As root, it gives the data folder to the image's account and switches to that account. Any other user gets no help.
set -e
fail() { echo "[ERROR] $*" >&2; exit 1; }
# Sets the variable $1 from the first of the named variables, or of their _FILE variants, that has a value.
read_setting() {
  for name; do
    eval "value=\${$name:-} file=\${${name}_FILE:-}"
    [ -z "$value" ] || [ -z "$file" ] || fail "set only one of $name and ${name}_FILE"
    [ -z "$file" ] || value=$(cat "$file")
    unset "${name}_FILE"
    [ -z "$value" ] || { export "$1=$value"; return; }
  done
}
# $1 account, $2 the folder to give to it, if any, then the command
drop_root() {
  [ "$(id -u)" = 0 ] || return 0
  account=$1; [ -z "$2" ] || chown -R "$account" "$2"; shift 2
  exec setpriv --init-groups --reuid "$account" --regid "$account" "$0" "$@"
}
# Runs the init scripts. The arguments are the client command that reads SQL from stdin.
initialize() {
  ls /docker-entrypoint-initdb.d >/dev/null
  for script in /docker-entrypoint-initdb.d/*; do
    case $script in
      *.sh) if [ -x "$script" ]; then "$script"; else . "$script"; fi ;;
      *.sql | *.sql.gz) zcat -f "$script" | "$@" ;;
    esac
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
random_password() { printf 'a$(`"&|;*%%/%s' "$(head -c 16 /dev/urandom | md5sum | head -c 20)"; }
# Version 18 keeps its data in a folder per version, and does not start empty if the data may be in an older location.
refuse_old_layout() {
  [ "$PGDATA" = "/var/lib/postgresql/$PG_MAJOR/docker" ] || return 0
  [ -z "$(find /var/lib/postgresql -maxdepth 3 -name PG_VERSION)" ] || fail 'found the data of another version'
  ! grep -q ' /var/lib/postgresql/data ' /proc/mounts || fail 'the mount at /var/lib/postgresql/data would stay unused'
}

case $1 in -* | *.conf) set -- "$LAB_SERVER" "$@" ;; esac
case $1 in
  postgres)
    for setting in USER DB PASSWORD INITDB_ARGS; do read_setting "POSTGRES_$setting"; done
    mkdir -p "$PGDATA"; chmod 700 "$PGDATA" || true
    drop_root postgres "$PGDATA" "$@"
    if [ ! -s "$PGDATA/PG_VERSION" ]; then
      user=${POSTGRES_USER:-postgres}; database=${POSTGRES_DB:-$user}
      [ -n "$POSTGRES_PASSWORD" ] || fail 'POSTGRES_PASSWORD is not set'
      refuse_old_layout
      printf %s "$POSTGRES_PASSWORD" | with_passwd_entry initdb --username="$user" --pwfile=/dev/stdin $POSTGRES_INITDB_ARGS >/dev/null
      printf '\nhost all all all %s\n' "${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"
      options=$(shift; for word; do printf "'%s' " "$word"; done)
      export PGPASSWORD="$POSTGRES_PASSWORD"
      pg_ctl -o "$options -c listen_addresses='' -p ${PGPORT:-5432}" -w start
      [ "$database" = postgres ] || psql -qU "$user" -d postgres -c "CREATE DATABASE \"$database\""
      initialize psql -qU "$user" -d "$database" -p "${PGPORT:-5432}" -v ON_ERROR_STOP=1
      sleep 1   # the temporary server must not be mistaken for the final one
      pg_ctl -m fast -w stop >/dev/null
      unset PGPASSWORD
    fi
    # Like the official image, this one is stopped with SIGINT, which triggers PostgreSQL's fast shutdown.
    exec "$@" ;;
  mariadbd)
    for setting in ROOT_PASSWORD RANDOM_ROOT_PASSWORD ROOT_HOST DATABASE USER PASSWORD; do read_setting "MARIADB_$setting" "MYSQL_$setting"; done
    settings=$("$@" --help --verbose 2>/dev/null) || true
    setting() { printf '%s\n' "$settings" | sed -n "s/^$1  *//p"; }
    data=$(setting datadir) socket=$(setting socket)
    mkdir -p "$data"
    drop_root mysql "$data" "$@"
    if [ ! -d "$data/mysql" ]; then
      root=$MARIADB_ROOT_PASSWORD database=$MARIADB_DATABASE user=$MARIADB_USER check=$(random_password)
      [ -z "$MARIADB_RANDOM_ROOT_PASSWORD" ] || root=$(random_password)
      [ -n "$root" ] || fail 'MARIADB_ROOT_PASSWORD is not set'
      (shift; mariadb-install-db --datadir="$data" --auth-root-authentication-method=normal --skip-test-db "$@" >/dev/null)
      "$@" --skip-networking & server=$!
      attempts=150
      until mariadb -S "$socket" -uroot -e 'DO 1' 2>/dev/null; do
        [ $((attempts -= 1)) -gt 0 ] || fail 'Unable to start server.'
        sleep 0.2
      done
      {
        echo 'USE mysql;'; mariadb-tzinfo-to-sql /usr/share/zoneinfo 2>/dev/null
        echo "DELETE FROM global_priv WHERE user = 'root' AND host <> 'localhost'; FLUSH PRIVILEGES;"
        [ -z "$database" ] || echo "CREATE DATABASE \`$database\`;"
        [ -z "$user" ] || echo "CREATE USER '$user'@'%' IDENTIFIED BY '$MARIADB_PASSWORD'; GRANT ALL ON \`$database\`.* TO '$user'@'%';"
        for host in 127.0.0.1 ::1 localhost; do echo "CREATE USER healthcheck@'$host' IDENTIFIED BY '$check';"; done
        echo "GRANT ALL ON *.* TO root@'${MARIADB_ROOT_HOST:-%}' IDENTIFIED BY '$root' WITH GRANT OPTION;"
        echo "SET PASSWORD FOR root@localhost = PASSWORD('$root');"
      } | mariadb -S "$socket" -uroot
      initialize env MYSQL_PWD="$root" mariadb -S "$socket" -uroot ${database:+"$database"}
      (umask 077; printf '%s\n' '[mariadb-client]' "port=$(setting port)" "socket=$socket" user=healthcheck "password=$check" >"$data/.my-healthcheck.cnf")
      kill "$server"; wait "$server" || true
    fi
    exec "$@" ;;
  redis-server)
    # Version 8 leaves the folder's owner alone if it contains anything that Redis would not create by default.
    folder=.
    [ "$REDIS_VERSION" -lt 8 ] || ! ls -A | grep -qvE '\.rdb$|^appendonlydir$' || folder=
    drop_root redis "$folder" "$@"
    umask 077
    exec "$@" --protected-mode no ;;
  *) exec "$@" ;;
esac
