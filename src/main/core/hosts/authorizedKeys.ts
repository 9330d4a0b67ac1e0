// The only scripts that edit a login's ~/.ssh/authorized_keys.

/**
 * Defines two shell functions. Both lock the folder, if the host has flock.
 *
 * `add_key KEY LINE` appends the line, unless the file has the key already: a second entry would bypass any
 * restrictions on the first. If the disk is full, it removes the partial line.
 *
 * `remove_keys PATTERN` deletes the matching lines. It replaces the file with a complete, flushed copy that has
 * the same attributes, and only if no other program changed the file meanwhile.
 */
export const AUTHORIZED_KEYS_FUNCTIONS = String.raw`
keys=~/.ssh/authorized_keys
lock_keys() { exec 9<~/.ssh; flock 9 2>/dev/null || true; }
add_key() (
  umask 077
  mkdir -p ~/.ssh && lock_keys && true >>"$keys" || exit
  if grep -av '^[[:space:]]*#' "$keys" | grep -qF "$1"; then exit 0; fi
  size=$(wc -c <"$keys") || exit
  if ! { { [ -z "$(tail -c 1 "$keys")" ] || echo; } && printf '%s\n' "$2"; } >>"$keys"; then
    truncate -s $size "$keys"
    exit 1
  fi
  if command -v restorecon >/dev/null; then restorecon -F ~/.ssh "$keys" || true; fi
)
remove_keys() (
  lock_keys
  grep -qs "$1" "$keys" || exit 0
  file=$(readlink -f "$keys") && before=$(cksum <"$file") && copy=$(mktemp "$file.XXXXXX") || exit
  cp -a "$file" "$copy" && sed "/$1/d" "$file" >"$copy" && sync "$copy" &&
    [ "$(cksum <"$file")" = "$before" ] && mv -f "$copy" "$file" && exit 0
  rm -f "$copy"
  exit 1
)`

/** Adds a permanent key. Its input is the line `TYPE KEY [COMMENT]`. */
export const ADD_KEY_SCRIPT = `${AUTHORIZED_KEYS_FUNCTIONS}
read -r type key comment
add_key "$key" "$type $key \${comment:-added-by-swarmdeck}"`

/** Removes every line with a key. Its input is like that of `ADD_KEY_SCRIPT`. A slash would end sed's pattern. */
export const REMOVE_KEY_SCRIPT = `${AUTHORIZED_KEYS_FUNCTIONS}
read -r type key comment
case $key in *[!A-Za-z0-9+/=]*) exit 1 ;; esac
[ \${#key} -ge 68 ] || exit 1
[ ! -d ~/.ssh ] || remove_keys "$(printf %s "$key" | tr / .)"`
