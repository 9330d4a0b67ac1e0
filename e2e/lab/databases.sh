# Builds database images from Debian packages, with the same variables, folders, owners and initialization as the
# official images. They share one layer. Sourced by lab.sh.

# Every lab pulls the layer, so it holds little besides the servers and their clients.
UNUSED_IN_DATABASES=(
  ./{dev,proc,sys,var/cache}/'*' ./var/lib/{apt,dpkg,mysql}/'*' './var/lib/postgresql/[0-9]*' ./usr/share/{doc,man,locale,i18n}/'*'
  'libLLVM*' 'libz3*' llvmjit.so 'python3*' systemd './usr/bin/aria_*' './usr/bin/myisam*'
  ./usr/bin/mariadb-{binlog,conv,import,plugin,show,slap,waitpid} ./usr/bin/{innochecksum,perror,replace,resolve_stack_dump,docker-entrypoint.sh}
)

# $1: empty for the versions in Debian 12, or "newer" for the versions in Debian 13
push_databases() {
  local name=databases postgres=15 mariadb=10.11 redis=7 root cache image
  [ "$1" != newer ] || { name=databases-newer postgres=17 mariadb=11.8 redis=8; }
  [ ! -e "$LAB/$name" ] || return 0
  base "$name"; root=$(base_of "$name")
  # The first lab builds the images and saves the registry's new files. `base` holds its lock until then.
  cache="$root.images-$(cat "$HERE"/database*.sh | cksum | cut -d' ' -f1).tar"
  if [ -e "$cache" ]; then
    flock -u 8
    tar -C "$LAB/registry" -xf "$cache"
    for image in "postgres:$postgres" "mariadb:$mariadb" "redis:$redis"; do on node1 docker pull -q "$REGISTRY/$image" >/dev/null; done
  else
    touch "$LAB/before-databases"
    build_databases "$root" "$postgres" "$mariadb" "$redis"
    (cd "$LAB/registry" && find . -type f -newer "$LAB/before-databases" | tar -cf "$cache.part" -T -)
    mv "$cache.part" "$cache"
  fi
  : >"$LAB/$name"
}

build_databases() {
  local root=$1 postgres=$2 mariadb=$3 redis=$4
  chroot "$root" sh -ec '
    mkdir -p /docker-entrypoint-initdb.d
    localedef -i en_US -f UTF-8 en_US.UTF-8
    sed -i "s/^#listen_addresses = .localhost./listen_addresses = \x27*\x27/" /usr/share/postgresql/*/postgresql.conf.sample
    sed -i "s/^bind-address.*/skip-name-resolve/" /etc/mysql/mariadb.conf.d/50-server.cnf
    groupmod -o -g 999 postgres; usermod -o -u 999 postgres >/dev/null
    folder() { install -d -o "$1" -g "$1" -m "$2" "$3"; }
    folder postgres 1777 /var/lib/postgresql; folder postgres 1777 /var/lib/postgresql/data; folder postgres 3777 /run/postgresql
    folder mysql 755 /var/lib/mysql; folder mysql 1777 /run/mysqld
    folder redis 755 /data'
  printf '%s\n' "${UNUSED_IN_DATABASES[@]}" | tar -C "$root" -c --numeric-owner --exclude-from=- . -C "$HERE" --mode=a+rx \
    --transform='s,^database-start.sh$,./usr/bin/docker-entrypoint.sh,;s,^database-health.sh$,./usr/bin/healthcheck.sh,' \
    database-start.sh database-health.sh | on node1 docker import - databases >/dev/null
  local env="LANG=en_US.utf8 PATH=/usr/lib/postgresql/$postgres/bin:/usr/sbin:/usr/bin:/sbin:/bin"
  push_database "postgres:$postgres" /var/lib/postgresql/data "$env PG_MAJOR=$postgres PGDATA=/var/lib/postgresql/data" postgres 'STOPSIGNAL SIGINT'
  # The folders of version 18, with an older server.
  [ "$postgres" != 15 ] || push_database postgres:18-layout /var/lib/postgresql "$env PG_MAJOR=18 PGDATA=/var/lib/postgresql/18/docker" postgres 'STOPSIGNAL SIGINT'
  push_database "mariadb:$mariadb" /var/lib/mysql 'LANG=C.UTF-8' mariadbd
  push_database "redis:$redis" /data "LANG=C.UTF-8 REDIS_VERSION=$redis" redis-server 'WORKDIR /data'
}

# $1 name:tag, $2 data folder, $3 environment variables, $4 server command, $5 extra Dockerfile line
push_database() {
  printf 'FROM databases\nENV %s LAB_SERVER=%s\nVOLUME %s\n%s\nENTRYPOINT ["docker-entrypoint.sh"]\nCMD ["%s"]\n' "$3" "$4" "$2" "${5:-}" "$4" \
    | on node1 docker build -q -t "$REGISTRY/$1" - >/dev/null 2>&1
  on node1 docker push -q "$REGISTRY/$1" >/dev/null
}
