// What runs on the machine while its engine is down: on its own, so that neither a cut link nor the end of Swarmdeck can
// leave the engine stopped. It stops the engine, changes something, starts it again; whatever goes wrong on the way, it
// undoes the change and starts the engine. How it stands is one line in the file `status` of its folder.
import { shellQuote } from '../../../../shared/text/shellQuote.ts'
import { serviceCommand, type EngineService } from './engineService.ts'
import { findEngine, lives } from './lookScript.ts'

export interface Job {
  readonly rootDir: string
  readonly service: EngineService
  /** Done while the engine is down. `$dir` is the job's folder, `$root` the engine's; a status other than 0 ends it. */
  readonly change: string
  /** Takes back what `change` did, as far as it got. */
  readonly undo: string
  /** Done once the engine runs again; may `say` more. */
  readonly after: string
  /**
   * Seconds for which the change is on trial once the engine runs with it: undone by the machine itself unless it is told to
   * keep it, or leads a swarm by then. Without it the change stays.
   */
  readonly trial?: number
}

/**
 * Longer than Swarmdeck waits for an engine to come up with a change before it tells the machine to keep it; seconds. Whoever
 * does not say so for as long has ended, or cannot reach the machine.
 */
export const trialSeconds = 300

/** The SHA-256 of a file, hexadecimal. */
export const checksum = String.raw`
checksum() {
  if command -v sha256sum >/dev/null 2>&1; then sha256sum <"$1" | cut -d' ' -f1
  else openssl dgst -sha256 <"$1" | sed 's/^.*= *//'; fi
}
`

/**
 * Containers of no service: the engine starts them again only where their restart policy says so. Those that ran are noted
 * before each stop, one file each in `plain`, and started after each start. That goes on beside the job, outliving it and its
 * folder: one in an overlay network cannot start before its node is unlocked and back in the swarm. The files are never removed,
 * because a container can start between the listing and a second stop.
 */
const plainContainers = String.raw`
own_docker() {
  limit=; ! command -v timeout >/dev/null 2>&1 || limit='timeout 60'
  $limit docker --context default "$@" </dev/null
}
note_plain() {
  mkdir -p "$dir/plain"
  own_docker ps --no-trunc --format '{{.ID}} {{.Label "com.docker.swarm.task.id"}}' 2>/dev/null |
    while read -r id task; do [ -n "$task" ] || : >"$dir/plain/$id"; done
}
wake_plain() {
  [ -n "$(ls "$dir/plain" 2>/dev/null)" ] || return 0
  if [ -d /run/systemd/system ] && command -v systemd-run >/dev/null 2>&1 &&
    systemd-run --quiet /bin/sh "$dir/work" wake "$dir" </dev/null >/dev/null 2>&1
  then return 0; fi
  setsid /bin/sh "$dir/work" wake "$dir" </dev/null >/dev/null 2>&1 &
}
wake_now() {
  left=$(ls "$dir/plain"); tries=0
  while [ -n "$left" ] && [ $tries -lt 90 ]; do
    [ $tries = 0 ] || sleep 2
    failed=
    for id in $left; do
      # One that was run with --rm went with the engine.
      said=$(own_docker start "$id" 2>&1) || [ "${'$'}{said#*No such container}" != "$said" ] || failed="$failed $id"
    done
    left=$failed; tries=$((tries+1))
  done
}
`

/** Files of its own folder that hold keys: gone when it has failed. */
const secrets = 'swarm new archive new.key old.key tried'

/**
 * Run as `sh work run DIR`; `sh work rescue DIR` does what is left of it after it was killed. `sh work wake DIR` is its own.
 * Its status lines: `stopping`, `changing`, `starting`, `trying` during a trial, `started` and what `after` says, or
 * `failed REASON` once the engine runs again, `down REASON` where it does not start.
 *
 * A file named `down` means that the machine is not as it should be yet: whoever finds it without a job that lives calls for
 * the rescue. A trial is decided by who gets to rename its file: to `kept`, or to `undone`.
 */
export const jobScript = ({ rootDir, service, change, undo, after, trial }: Job): string => String.raw`
dir=$2; root=${shellQuote(rootDir)}
umask 077
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin:/snap/bin
LC_ALL=C
export PATH LC_ALL
cd "$dir" || exit 1
say() { printf '%s\n' "$*" >"$dir/status.new" && mv -f "$dir/status.new" "$dir/status"; }
nap() { sleep 0.2 2>/dev/null || sleep 1; }
asked() { [ -e "$dir/stop" ]; }
${checksum}
${lives}
${findEngine}
${plainContainers}
change() {
${change}
}
undo() {
${undo}
}
after() {
${after}
}
start_engine() {
  for attempt in 1 2 3; do
    ${serviceCommand(service, 'start')} </dev/null && { wake_plain; return 0; }
    sleep 2
  done
  return 1
}
stop_engine() {
  engine=$(find_engine)
  ! is_engine "$engine" || note_plain
  ${serviceCommand(service, 'stop')} </dev/null || return 1
  waited=0
  while is_engine "$engine"; do
    [ $waited -lt 450 ] || return 1
    nap; waited=$((waited+1))
  done
}
unlock() { [ ! -e "$dir/locked" ] || rm -rf "$root/swarmdeck.lock" "$dir/locked"; }
leads() {
  said=$(own_docker node inspect --format '{{.ManagerStatus.Leader}}' self 2>/dev/null)
  [ "$said" = true ]
}
stays() { rm -f "$dir/down"; unlock; say started; }
give_up() {
  reason=$1
  if [ -e "$dir/trial" ]; then
    # What was to be reached may have been reached by somebody else meanwhile, and is not taken from them.
    asked || ! leads || mv "$dir/trial" "$dir/kept" 2>/dev/null
    mv "$dir/trial" "$dir/undone" 2>/dev/null
  fi
  if [ -e "$dir/kept" ]; then stays; : >"$dir/finished"; rm -f "$dir/busy"; return; fi
  if [ -e "$dir/down" ]; then
    if [ -e "$dir/changing" ]; then
      ${undo === ':' ? '' : '! is_engine "$(find_engine)" || stop_engine || stop_engine # it runs during a trial, and after a restart of the machine'}
      undo
    fi
    if start_engine; then rm -f "$dir/down"; fi
  fi
  unlock
  rm -rf ${secrets}
  # Last: whoever reads it may delete the folder.
  if [ -e "$dir/down" ]; then say "down $reason"; else say "failed $reason"; fi
  rm -f "$dir/busy"
}
if [ "$1" = wake ]; then wake_now; exit; fi
if [ "$1" = rescue ]; then
  reason=$(sed -n 's/^down //p' "$dir/status" 2>/dev/null)
  give_up "${'$'}{reason:-it was killed on the machine}"; exit
fi

reason='it ended by itself'
trap 'code=$?; trap "" HUP INT TERM; trap - EXIT; [ -e "$dir/finished" ] || give_up "$reason"; exit $code' EXIT
trap '' HUP
trap 'reason="it was ended on the machine"; exit 1' INT TERM
fail() { reason=$1; exit 1; }

if ! mkdir "$root/swarmdeck.lock" 2>/dev/null; then
  lives "$(cat "$root/swarmdeck.lock/who" 2>/dev/null)" && fail 'another backup or restore works there'
  rm -rf "$root/swarmdeck.lock"; mkdir "$root/swarmdeck.lock" || fail 'its folder cannot be written'
fi
who $$ >"$root/swarmdeck.lock/who"; : >"$dir/locked"
asked && fail stopped
: >"$dir/down"
say stopping
stop_engine || fail 'the engine could not be stopped'
asked && fail stopped
: >"$dir/changing"
say changing
( trap - EXIT; change; echo $? >"$dir/changed" ) &
work=$!
while [ ! -e "$dir/changed" ] && kill -0 $work 2>/dev/null; do
  if asked; then kill $work 2>/dev/null; wait $work; fail stopped; fi
  nap
done
wait $work
[ "$(cat "$dir/changed" 2>/dev/null)" = 0 ] || fail 'the change failed'
asked && fail stopped
say starting
${trial === undefined ? '' : ': >"$dir/trial"'}
start_engine || fail 'the engine did not start'
${trial === undefined ? '' : onTrial(trial)}
stays
after || fail 'what comes after failed'
: >"$dir/finished"
rm -f "$dir/busy"
`

/** The lock is held meanwhile: what another job did would be undone with the rest. */
const onTrial = (seconds: number): string => String.raw`
say trying
waited=0
while sleep 1; [ ! -e "$dir/kept" ]; do # not at once: an engine cannot be stopped in the moment it is started
  asked && fail stopped
  waited=$((waited+1))
  [ $waited -lt ${seconds} ] || fail 'Swarmdeck was not heard of for ${Math.round(seconds / 60)} minutes'
done`

/** Waits for the job and does what is left of it, should it be killed. Run as `sh guard DIR`. */
export const guardScript = String.raw`
${lives}
dir=$1
trap '' HUP
sh "$dir/work" run "$dir" </dev/null >>"$dir/log" 2>&1 &
work=$!
who $work >"$dir/worker"
who $$ >"$dir/busy"
trap 'kill $work 2>/dev/null' INT TERM
while kill -0 $work 2>/dev/null; do wait $work; done
[ ! -e "$dir/down" ] || sh "$dir/work" rescue "$dir" </dev/null >>"$dir/log" 2>&1
`

/** Deletes the folder once nobody asked for it for a quarter of an hour: it may hold keys. Run as `sh keeper DIR`. */
export const keeperScript = String.raw`
${lives}
dir=$1; idle=0
trap '' HUP
while [ -d "$dir" ] && [ $idle -lt 180 ]; do
  if [ -e "$dir/hold" ]; then rm -f "$dir/hold"; idle=0; else idle=$((idle+1)); fi
  if lives "$(cat "$dir/busy" 2>/dev/null)" || lives "$(cat "$dir/worker" 2>/dev/null)"; then idle=0; fi
  sleep 5
done
rm -rf "$dir"
`

/** Starts a script of the folder so that it outlives the login; systemd would end it with the session. */
export const detach = String.raw`
detach() {
  if [ -d /run/systemd/system ] && command -v systemd-run >/dev/null 2>&1 &&
    systemd-run --quiet --unit "$(basename "$dir")-$1" /bin/sh "$dir/$1" "$dir" </dev/null >/dev/null 2>&1
  then return; fi
  setsid /bin/sh "$dir/$1" "$dir" </dev/null >/dev/null 2>&1 &
}
`
