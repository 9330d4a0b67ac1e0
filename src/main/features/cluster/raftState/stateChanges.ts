// Script fragments for jobScript.ts that change a manager's state and roll it back.
import { trialSeconds } from './jobScript.ts'

const openKey = String.raw`
  key="$root/swarm/certificates/swarm-node.key"
  cp -p "$key" "$dir/old.key" && cp -p "$key" "$dir/new.file" && cat "$dir/new.key" >"$dir/new.file" || return 1
  mv -f "$dir/new.file" "$key" || return 1
  rm -f "$dir/new.key"
  ! command -v restorecon >/dev/null 2>&1 || restorecon "$key" || :`

/** Docker rejoins its swarm at startup only if this file exists. */
const stepOutside = String.raw`
  mv -f "$root/swarm/docker-state.json" "$dir/docker-state.json" || return 1`

/** All paths stay within `$root` and `$dir`. */
export const changes = {
  /** Only restarts Docker and its standalone containers. */
  nothing: { change: ':', undo: ':', after: ':' },
  /** Archives the copy after Docker restarts, to keep the downtime short. */
  copy: {
    change: 'cp -a "$root/swarm" "$dir/swarm"',
    undo: ':',
    after: String.raw`
  say packing
  options=
  tar --help 2>&1 | grep -q -e --numeric-owner && options=--numeric-owner
  tar -C "$dir" $options -czf "$dir/archive" swarm || return 1
  rm -rf "$dir/swarm"
  sum=$(checksum "$dir/archive") || return 1
  say "packed $sum $(wc -c <"$dir/archive" | tr -d ' ')"`,
  },
  /** Replaces the state with `new/swarm` and renames the old one. An empty folder counts as no state. */
  replace: (keptAs: string) => ({
    change: String.raw`
  [ ! -e "$root/${keptAs}" ] || return 1
  rmdir "$root/swarm" 2>/dev/null
  if [ -d "$root/swarm" ]; then mv "$root/swarm" "$root/${keptAs}" || return 1; else : >"$dir/fresh"; fi
  mv "$dir/new/swarm" "$root/swarm" || return 1
  ! command -v restorecon >/dev/null 2>&1 || restorecon -R "$root/swarm" || :`,
    undo: backAgain(keptAs),
    after: ':',
    trial: trialSeconds,
  }),
  /** Reverts `replace`. Must run in the same working directory. */
  putBack: (keptAs: string) => ({ change: backAgain(keptAs), undo: ':', after: 'rm -rf "$dir/tried"' }),
  /**
   * Prepares a manager for a forced new cluster. `locked` replaces its node key with `new.key`. `outside` starts
   * Docker outside the swarm, with the Raft state still on disk.
   */
  ready: ({ locked, outside }: { readonly locked: boolean; readonly outside: boolean }) => ({
    change: `${outside ? stepOutside : ''}${locked ? openKey : ''}`,
    undo: asBefore(),
    after: ':',
    trial: trialSeconds,
  }),
  /** Reverts `ready`. Must run in the same working directory. */
  unready: { change: asBefore(), undo: ':', after: ':' },
} as const

/** Idempotent, and safe after a partial `replace`. */
function backAgain(keptAs: string): string {
  return String.raw`
  if [ -d "$root/${keptAs}" ]; then
    if [ -d "$root/swarm" ]; then rm -rf "$dir/tried"; mv "$root/swarm" "$dir/tried" || return 1; fi
    mv "$root/${keptAs}" "$root/swarm" || return 1
  elif [ -e "$dir/fresh" ] && [ -d "$root/swarm" ]; then
    rm -rf "$dir/tried"; mv "$root/swarm" "$dir/tried" || return 1
  fi
  rm -f "$dir/fresh"`
}

/** Safe after a partial `ready`. */
function asBefore(): string {
  return String.raw`
  [ ! -e "$dir/docker-state.json" ] || mv -f "$dir/docker-state.json" "$root/swarm/docker-state.json" || return 1
  key="$root/swarm/certificates/swarm-node.key"
  # If Swarm has encrypted the key again, the file also contains newer Raft keys, so keep it.
  ! grep -q ENCRYPTED "$key" 2>/dev/null || return 0
  [ ! -s "$dir/old.key" ] || { cp -p "$dir/old.key" "$dir/old.file" && mv -f "$dir/old.file" "$key"; }`
}
