# The lab's registry and the sample images in it. Sourced by lab.sh.

start_registry() {
  cat >"$LAB/registry.yml" <<CONFIG
version: 0.1
storage: { filesystem: { rootdirectory: $LAB/registry }, delete: { enabled: true } }
http: { addr: "$NET.2:5000" }
CONFIG
  # A test makes the registry private by writing this file and restarting the registry.
  [ ! -e "$LAB/htpasswd" ] || echo "auth: { htpasswd: { realm: lab, path: $LAB/htpasswd } }" >>"$LAB/registry.yml"
  setsid nsenter --net="/run/netns/$SWITCH" docker-registry serve "$LAB/registry.yml" </dev/null >"$LAB/registry.log" 2>&1 9>&- &
  identity $! >"$LAB/registry.pid"; disown
}

registry() {
  # Without LAB_OWNER, the registry process owns the lab. Stopping the registry would make the lab look abandoned.
  [ -e "$LAB/guard" ] || fail "the registry command works only in a lab that was started with LAB_OWNER"
  case $1 in
    stop) kill -9 "$(cut -d' ' -f1 "$LAB/registry.pid")" ;;
    start)
      start_registry
      for _ in $(seq 300); do (: <"/dev/tcp/$NET.2/5000") 2>/dev/null && return 0; sleep 0.2; done
      fail "the registry did not start; see $LAB/registry.log" ;;
    *) fail "registry takes stop or start" ;;
  esac
}

push_images() {
  push_image web:1.0 '' '["httpd","-f","-v","-p","80","-h","/www"]' 'web 1.0'
  push_image web:2.0 '' '["httpd","-f","-v","-p","80","-h","/www"]' 'web 2.0'
  push_image crash:1.0 '' '["sh","-c","echo about to fail >&2; sleep 1; exit 3"]' crash
  push_image sick:1.0 'HEALTHCHECK --interval=1s --timeout=1s --retries=2 CMD false' '["sleep","1000000"]' sick
  push_image chatty:1.0 '' '["sh","-c","h=$(hostname); i=0; while :; do for n in $(seq ${RATE:-10}); do i=$((i+1)); echo \"line $i from $h\"; done; sleep 1; done"]' chatty
}

push_sqlite() {
  local program; program=$(command -v sqlite3) || fail "sqlite3 is not installed"
  push_image sqlite:3 '' '["sleep","1000000"]' sqlite "$program" "$HERE/write-sqlite"
}

# Arguments: the image's name:tag, a HEALTHCHECK instruction (or ''), the CMD, the text of index.html, and any more programs.
push_image() {
  local root="$LAB/image"
  rm -rf "$root"; mkdir -p "$root"/{bin,www,etc,tmp,data}
  cp /bin/busybox "$root/bin/"
  for applet in sh sleep httpd cat echo wget nc hostname ls ps ping date seq usleep env id touch df mount head tail; do
    ln -sf busybox "$root/bin/$applet"
  done
  for program in "${@:5}"; do
    install -m 755 "$program" "$root/bin/"
    { ldd "$program" 2>/dev/null || true; } | { grep -o '/[^ ]*' || true; } | xargs -r cp -L --parents -t "$root"
  done
  echo 'root:x:0:0:root:/:/bin/sh' >"$root/etc/passwd"; echo "$4" >"$root/www/index.html"
  tar -C "$root" -c . | on node1 docker import ${2:+-c "$2"} -c "CMD $3" - "$REGISTRY/$1" >/dev/null
  on node1 docker push -q "$REGISTRY/$1" >/dev/null
  rm -rf "$root"
}
