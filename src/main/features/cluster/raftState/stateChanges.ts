// What is done to a manager's state while its engine is down, and how it is taken back: parts of the script in jobScript.ts.
import { trialSeconds } from './jobScript.ts'

const openKey = String.raw`
  key="$root/swarm/certificates/swarm-node.key"
  cp -p "$key" "$dir/old.key" && cp -p "$key" "$dir/new.file" && cat "$dir/new.key" >"$dir/new.file" || return 1
  mv -f "$dir/new.file" "$key" || return 1
  rm -f "$dir/new.key"
  ! command -v restorecon >/dev/null 2>&1 || restorecon "$key" || :`

/** An engine is in a swarm where it finds this file. */
const stepOutside = String.raw`
  mv -f "$root/swarm/docker-state.json" "$dir/docker-state.json" || return 1`

/** The changes that are made while an engine is down. All names are within the two folders. */
export const changes = {
  /** The engine is started again, and what ran beside the swarm with it. */
  nothing: { change: ':', undo: ':', after: ':' },
  /** Copies the state; archiving it can wait until the engine runs again. */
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
  /** Puts `new/swarm` in the place of the present state, which is kept under another name. An empty folder is none. */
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
  /** Takes `replace` back; in the same folder. */
  putBack: (keptAs: string) => ({ change: backAgain(keptAs), undo: ':', after: 'rm -rf "$dir/tried"' }),
  /**
   * What a manager needs that cannot begin a new cluster as it is. `locked`: `new.key` in the place of its key. `outside`: its
   * engine starts in no swarm, with all it knew still there.
   */
  ready: ({ locked, outside }: { readonly locked: boolean; readonly outside: boolean }) => ({
    change: `${outside ? stepOutside : ''}${locked ? openKey : ''}`,
    undo: asBefore(),
    after: ':',
    trial: trialSeconds,
  }),
  /** Takes `ready` back; in the same folder. */
  unready: { change: asBefore(), undo: ':', after: ':' },
} as const

/** However far `replace` got; a second time it does nothing. */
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

/** However far `ready` got. */
function asBefore(): string {
  return String.raw`
  [ ! -e "$dir/docker-state.json" ] || mv -f "$dir/docker-state.json" "$root/swarm/docker-state.json" || return 1
  key="$root/swarm/certificates/swarm-node.key"
  # Where swarm has locked it again meanwhile, the file holds newer keys of the Raft log too.
  ! grep -q ENCRYPTED "$key" 2>/dev/null || return 0
  [ ! -s "$dir/old.key" ] || { cp -p "$dir/old.key" "$dir/old.file" && mv -f "$dir/old.file" "$key"; }`
}
