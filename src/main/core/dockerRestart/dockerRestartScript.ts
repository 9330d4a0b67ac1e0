// The script that stops Docker, applies a change and restarts Docker. It runs detached on the node, so Docker
// starts again even if the connection drops or Swarmdeck exits. On any failure, it undoes the change and
// starts Docker. It reports progress as one line in the `status` file of its working directory.
import { shellQuote } from '#shared/text/shellQuote.ts'
import { resetStartLimitCommand, serviceCommand, type EngineService } from './dockerServiceCommands.ts'
import { findEngine, processFunctions } from './inspectScript.ts'

export interface Job {
  readonly rootDir: string
  readonly service: EngineService
  /**
   * A script that runs while Docker is stopped. `$dir` is the working directory, and `$root` is Docker's data
   * directory. A non-zero exit status fails the job.
   */
  readonly change: string
  /** Reverts `change`, even if it only partly completed. */
  readonly undo: string
  /** A script that runs after Docker restarts. It can call the shell function `set_status` to update the job's status. */
  readonly after: string
  /**
   * Seconds until the node rolls the change back. The rollback is canceled if Swarmdeck commits or the node
   * becomes the leader. Omit this to make the change permanent immediately.
   */
  readonly trial?: number
}

/**
 * How long a node waits for a commit before it rolls back. Swarmdeck gives up on a slow Docker start sooner,
 * so this limit is reached only if Swarmdeck has exited or lost the connection.
 */
export const TRIAL_SECONDS = 300

/** Defines a shell function that prints a file's SHA-256 in hex. */
export const checksumFunction = String.raw`
checksum() {
  if command -v sha256sum >/dev/null 2>&1; then sha256sum <"$1" | cut -d' ' -f1
  else openssl dgst -sha256 <"$1" | sed 's/^.*= *//'; fi
}
`

/**
 * Shell functions that restart standalone containers. Docker itself restarts only containers that have a
 * restart policy.
 *
 * Before Docker stops, the ID of each running container is recorded in the folder `plain/`. A background
 * process starts these containers again. It keeps retrying after the job ends, because a container on an
 * overlay network cannot start until the node is unlocked and has rejoined the swarm.
 *
 * A rollback stops Docker a second time and records the running containers again. Some containers may not
 * have restarted by then, so the new IDs are added to the earlier ones instead of replacing them.
 */
const standaloneContainerFunctions = String.raw`
local_docker() {
  limit=; ! command -v timeout >/dev/null 2>&1 || limit='timeout 60'
  $limit docker --context default "$@" </dev/null
}
record_standalone() {
  mkdir -p "$dir/plain"
  local_docker ps --no-trunc --format '{{.ID}} {{.Label "com.docker.swarm.task.id"}}' 2>/dev/null |
    while read -r id task; do [ -n "$task" ] || : >"$dir/plain/$id"; done
}
restart_standalone_in_background() {
  [ -n "$(ls "$dir/plain" 2>/dev/null)" ] || return 0
  if [ -d /run/systemd/system ] && command -v systemd-run >/dev/null 2>&1 &&
    systemd-run --quiet /bin/sh "$dir/work" wake "$dir" </dev/null >/dev/null 2>&1
  then return 0; fi
  setsid /bin/sh "$dir/work" wake "$dir" </dev/null >/dev/null 2>&1 &
}
restart_standalone() {
  left=$(ls "$dir/plain"); tries=0
  while [ -n "$left" ] && [ $tries -lt 90 ]; do
    [ $tries = 0 ] || sleep 2
    failed=
    for id in $left; do
      # A container started with --rm was deleted when Docker stopped.
      output=$(local_docker start "$id" 2>&1) || [ "${'$'}{output#*No such container}" != "$output" ] || failed="$failed $id"
    done
    left=$failed; tries=$((tries+1))
  done
}
`

/** These files in the working directory contain keys, and are deleted if the job fails. */
const sensitiveFiles = 'swarm new archive new.key old.key tried'

/**
 * Builds the job's script, which is saved as `work` and started with `sh work run DIR`. It has two other
 * subcommands: `rescue` cleans up after a killed job, and `wake` restarts standalone containers.
 *
 * The status goes through `stopping`, `changing`, `starting`, `trying` (waiting for a commit) and `started`.
 * The `after` script can add more statuses. On failure, the status is `failed REASON` once Docker is running
 * again, or `down REASON` if Docker does not start.
 *
 * The script uses two marker files:
 * - `down` exists from just before Docker stops until the change is permanent or rolled back. If it exists
 *   but no job is running, run `rescue`.
 * - `trial` is atomically renamed to `kept` by a commit, or to `undone` by a rollback, so only one of the two
 *   can succeed.
 */
export const dockerRestartScript = ({
  rootDir,
  service,
  change,
  undo,
  after,
  trial,
}: Job): string => String.raw`
dir=$2; root=${shellQuote(rootDir)}
umask 077
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin:/usr/local/bin:/usr/bin:/bin:/snap/bin
LC_ALL=C
export PATH LC_ALL
cd "$dir" || exit 1
set_status() { printf '%s\n' "$*" >"$dir/status.new" && mv -f "$dir/status.new" "$dir/status"; }
short_sleep() { sleep 0.2 2>/dev/null || sleep 1; }
stop_requested() { [ -e "$dir/stop" ]; }
${checksumFunction}
${processFunctions}
${findEngine}
${standaloneContainerFunctions}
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
    ${serviceCommand(service, 'start')} </dev/null && { restart_standalone_in_background; return 0; }
    sleep 2
    ${resetStartLimitCommand(service)}
  done
  return 1
}
stop_engine() {
  engine=$(find_engine)
  ! is_engine "$engine" || record_standalone
  ${serviceCommand(service, 'stop')} </dev/null || return 1
  waited=0
  while is_engine "$engine"; do
    [ $waited -lt 450 ] || return 1
    short_sleep; waited=$((waited+1))
  done
}
unlock() { [ ! -e "$dir/locked" ] || rm -rf "$root/swarmdeck.lock" "$dir/locked"; }
is_leader() {
  output=$(local_docker node inspect --format '{{.ManagerStatus.Leader}}' self 2>/dev/null)
  [ "$output" = true ]
}
keep_change() { rm -f "$dir/down"; unlock; set_status started; }
# The change runs in a subshell that outlives a killed job, and it must not overlap with the rollback.
# It gets 5 seconds to finish, so that it is not interrupted between two renames.
stop_change() {
  waited=0
  while [ ! -e "$dir/changed" ] && [ $waited -lt 25 ]; do short_sleep; waited=$((waited+1)); done
  subshell=$(cat "$dir/changing")
  ! is_running "$subshell" || kill -KILL "${'$'}{subshell%% *}"
}
abort_job() {
  reason=$1
  if [ -e "$dir/trial" ]; then
    # If someone else has made this node the leader in the meantime, keep the change.
    stop_requested || ! is_leader || mv "$dir/trial" "$dir/kept" 2>/dev/null
    mv "$dir/trial" "$dir/undone" 2>/dev/null
  fi
  if [ -e "$dir/kept" ]; then keep_change; : >"$dir/finished"; rm -f "$dir/busy"; return; fi
  if [ -e "$dir/down" ]; then
    if [ -e "$dir/changing" ]; then
      stop_change
      ${undo === ':' ? '' : '! is_engine "$(find_engine)" || stop_engine || stop_engine # Docker is running during a trial and after a reboot'}
      undo
    fi
    if start_engine; then rm -f "$dir/down"; fi
  fi
  unlock
  rm -rf ${sensitiveFiles}
  # Report the status last, because the reader may then delete the directory.
  if [ -e "$dir/down" ]; then set_status "down $reason"; else set_status "failed $reason"; fi
  rm -f "$dir/busy"
}
if [ "$1" = wake ]; then restart_standalone; exit; fi
if [ "$1" = rescue ]; then
  reason=$(sed -n 's/^down //p' "$dir/status" 2>/dev/null)
  abort_job "${'$'}{reason:-the job was killed}"; exit
fi

reason='the job exited unexpectedly'
trap 'code=$?; trap "" HUP INT TERM; trap - EXIT; [ -e "$dir/finished" ] || abort_job "$reason"; exit $code' EXIT
trap '' HUP
trap 'reason="the job was terminated"; exit 1' INT TERM
fail() { reason=$1; exit 1; }

if ! mkdir "$root/swarmdeck.lock" 2>/dev/null; then
  is_running "$(cat "$root/swarmdeck.lock/who" 2>/dev/null)" && fail 'another backup or restore is in progress'
  rm -rf "$root/swarmdeck.lock"; mkdir "$root/swarmdeck.lock" || fail 'the Docker data directory is not writable'
fi
process_identity $$ >"$root/swarmdeck.lock/who"; : >"$dir/locked"
stop_requested && fail stopped
: >"$dir/down"
set_status stopping
stop_engine || fail 'Docker could not be stopped'
stop_requested && fail stopped
: >"$dir/changing"
set_status changing
(
  trap - EXIT
  read -r pid _ </proc/self/stat # in a subshell, $$ is the parent's PID
  process_identity $pid >"$dir/changing"
  change; echo $? >"$dir/changed"
) &
work=$!
while [ ! -e "$dir/changed" ] && kill -0 $work 2>/dev/null; do
  stop_requested && fail stopped
  short_sleep
done
wait $work
[ "$(cat "$dir/changed" 2>/dev/null)" = 0 ] || fail 'the change failed'
stop_requested && fail stopped
set_status starting
${trial === undefined ? '' : ': >"$dir/trial"'}
start_engine || fail 'Docker did not start'
${trial === undefined ? '' : trialScript(trial)}
keep_change
after || fail 'the final step failed'
: >"$dir/finished"
rm -f "$dir/busy"
`

/**
 * Waits for Swarmdeck to commit the change, and fails the job after `seconds`. The job holds its lock while
 * it waits, so that a rollback cannot undo another job's changes.
 */
const trialScript = (seconds: number): string => String.raw`
set_status trying
waited=0
while sleep 1; [ ! -e "$dir/kept" ]; do # sleep first, because Docker cannot be stopped while it is starting
  stop_requested && fail stopped
  waited=$((waited+1))
  [ $waited -lt ${seconds} ] || fail 'Swarmdeck did not confirm the change within ${Math.round(seconds / 60)} minutes'
done`

/** Supervises the job and cleans up if it is killed. Run as `sh guard DIR`. */
export const guardScript = String.raw`
${processFunctions}
dir=$1
trap '' HUP
sh "$dir/work" run "$dir" </dev/null >>"$dir/log" 2>&1 &
work=$!
process_identity $work >"$dir/worker"
process_identity $$ >"$dir/busy"
trap 'kill $work 2>/dev/null' INT TERM
while kill -0 $work 2>/dev/null; do wait $work; done
[ ! -e "$dir/down" ] || sh "$dir/work" rescue "$dir" </dev/null >>"$dir/log" 2>&1
`

/**
 * The working directory may contain keys, so this script deletes it after 15 idle minutes. Run as `sh keeper
 * DIR`.
 */
export const cleanupScript = String.raw`
${processFunctions}
dir=$1; idle=0
trap '' HUP
while [ -d "$dir" ] && [ $idle -lt 180 ]; do
  if [ -e "$dir/hold" ]; then rm -f "$dir/hold"; idle=0; else idle=$((idle+1)); fi
  if is_running "$(cat "$dir/busy" 2>/dev/null)" || is_running "$(cat "$dir/worker" 2>/dev/null)"; then idle=0; fi
  sleep 5
done
rm -rf "$dir"
`

/** Defines a shell function that starts a script outside the SSH session, so that it is not killed at logout. */
export const detachFunction = String.raw`
detach() {
  if [ -d /run/systemd/system ] && command -v systemd-run >/dev/null 2>&1 &&
    systemd-run --quiet --unit "$(basename "$dir")-$1" /bin/sh "$dir/$1" "$dir" </dev/null >/dev/null 2>&1
  then return; fi
  setsid /bin/sh "$dir/$1" "$dir" </dev/null >/dev/null 2>&1 &
}
`
