// Script fragments for dockerRestartScript.ts that change a manager's state and roll it back.
import { TRIAL_SECONDS } from '#core/dockerRestart/dockerRestartScript.ts'

const installDecryptedKey = String.raw`
  key="$root/swarm/certificates/swarm-node.key"
  cp -p "$key" "$dir/old.key" && cp -p "$key" "$dir/new.file" && cat "$dir/new.key" >"$dir/new.file" || return 1
  mv -f "$dir/new.file" "$key" || return 1
  rm -f "$dir/new.key"
  ! command -v restorecon >/dev/null 2>&1 || restorecon "$key" || :`

/** Moves docker-state.json aside, so that Docker does not rejoin its swarm at startup. */
const detachFromSwarm = String.raw`
  mv -f "$root/swarm/docker-state.json" "$dir/docker-state.json" || return 1`

/** The scripts modify only Docker's data directory (`$root`) and the job's working directory (`$dir`). */
export const changes = {
  /** Changes nothing, so the job only restarts Docker and its standalone containers. */
  nothing: { change: ':', undo: ':', after: ':' },
  /** Copies the swarm directory while Docker is stopped, and archives the copy after the restart to limit downtime. */
  copy: {
    change: 'cp -a "$root/swarm" "$dir/swarm"',
    undo: ':',
    after: String.raw`
  set_status packing
  options=
  tar --help 2>&1 | grep -q -e --numeric-owner && options=--numeric-owner
  tar -C "$dir" $options -czf "$dir/archive" swarm || return 1
  rm -rf "$dir/swarm"
  sum=$(checksum "$dir/archive") || return 1
  set_status "packed $sum $(wc -c <"$dir/archive" | tr -d ' ')"`,
  },
  /**
   * Replaces the swarm directory with the backup in `$dir/new/swarm`. If the old directory contains anything,
   * it is renamed to `savedAs`.
   */
  replace: (savedAs: string) => ({
    change: String.raw`
  [ ! -e "$root/${savedAs}" ] || return 1
  rmdir "$root/swarm" 2>/dev/null
  if [ -d "$root/swarm" ]; then mv "$root/swarm" "$root/${savedAs}" || return 1; else : >"$dir/fresh"; fi
  mv "$dir/new/swarm" "$root/swarm" || return 1
  ! command -v restorecon >/dev/null 2>&1 || restorecon -R "$root/swarm" || :`,
    undo: undoReplace(savedAs),
    after: ':',
    trial: TRIAL_SECONDS,
  }),
  /** Reverts `replace`. Must run in the same working directory. */
  putBack: (savedAs: string) => ({ change: undoReplace(savedAs), undo: ':', after: 'rm -rf "$dir/tried"' }),
  /**
   * Prepares a manager for forcing a new cluster. If `locked` is true, the node key is replaced with the
   * decrypted key in `$dir/new.key`. If `outside` is true, Docker starts without rejoining the swarm, but the
   * Raft state stays on disk.
   */
  ready: ({ locked, outside }: { readonly locked: boolean; readonly outside: boolean }) => ({
    change: `${outside ? detachFromSwarm : ''}${locked ? installDecryptedKey : ''}`,
    undo: undoReady(),
    after: ':',
    trial: TRIAL_SECONDS,
  }),
  /** Reverts `ready`. Must run in the same working directory. */
  unready: { change: undoReady(), undo: ':', after: ':' },
} as const

/** Reverts `changes.replace`. Safe to run twice, or if that change only partly completed. */
function undoReplace(savedAs: string): string {
  return String.raw`
  if [ -d "$root/${savedAs}" ]; then
    if [ -d "$root/swarm" ]; then rm -rf "$dir/tried"; mv "$root/swarm" "$dir/tried" || return 1; fi
    mv "$root/${savedAs}" "$root/swarm" || return 1
  elif [ -e "$dir/fresh" ] && [ -d "$root/swarm" ]; then
    rm -rf "$dir/tried"; mv "$root/swarm" "$dir/tried" || return 1
  fi
  rm -f "$dir/fresh"`
}

/** Reverts `changes.ready`. Safe to run even if that change only partly completed. */
function undoReady(): string {
  return String.raw`
  [ ! -e "$dir/docker-state.json" ] || mv -f "$dir/docker-state.json" "$root/swarm/docker-state.json" || return 1
  key="$root/swarm/certificates/swarm-node.key"
  # If Swarm has encrypted the key again, the file also contains newer Raft keys, so keep it.
  ! grep -q ENCRYPTED "$key" 2>/dev/null || return 0
  [ ! -s "$dir/old.key" ] || { cp -p "$dir/old.key" "$dir/old.file" && mv -f "$dir/old.file" "$key"; }`
}
