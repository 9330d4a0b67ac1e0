// Simulates a node in a temporary folder, to test the background jobs that stop Docker, change its files and
// start it again. The job scripts run in real shells, while Docker and systemd are faked.
import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually } from '../lab/eventually.ts'
import { guardScript, dockerRestartScript, type Job } from '#core/dockerRestart/dockerRestartScript.ts'
import { findEngine, processFunctions } from '#core/dockerRestart/inspectScript.ts'
import { parseJobStatus, statusScript, type JobStatus } from '#core/dockerRestart/workDir.ts'

/** The installed shells, for `describe.each`. They differ in signal handling and job control. */
export const shells = [['sh'], ['bash', '--posix'], ['busybox', 'sh']]
  .filter(([program = '']) => ['/bin', '/usr/bin'].some((baseDir) => existsSync(join(baseDir, program))))
  .map((words) => ({ shell: words.join(' '), words }))

/** A fake systemctl that logs its calls. A marker file represents the running daemon. */
const systemctl = `#!/bin/sh
echo "$*" >>"$FAKE/calls"
if [ "$1" = stop ]; then [ ! -e "$FAKE/stop-fails" ] || exit 1; rm -f "$FAKE/engine" "$FAKE/containers/"*; fi
if [ "$1" = reset-failed ]; then rm -f "$FAKE/start-limit-hit"; fi
if [ "$1" = start ]; then [ ! -e "$FAKE/start-limit-hit" ] && [ ! -e "$FAKE/start-fails" ] || exit 1; : >"$FAKE/engine"; fi
exit 0
`
/** A fake Docker CLI. Each running container is represented by a file that contains the task ID. */
const docker = `#!/bin/sh
[ -e "$FAKE/engine" ] || exit 1
case $3 in
  node) [ ! -e "$FAKE/leads" ] || echo true ;;
  ps) for each in "$FAKE/containers/"*; do [ ! -e "$each" ] || echo "\${each##*/} $(cat "$each")"; done ;;
  start)
    echo "$4" >>"$FAKE/started"
    case $4 in removed*) echo "Error response from daemon: No such container: $4" >&2; exit 1 ;; esac
    [ ! -e "$FAKE/no-network" ] || exit 1
    : >"$FAKE/containers/$4" ;;
esac
`
/** A fake systemd-run that always fails, so that the scripts never use the real systemd of this computer. */
const systemdRun = '#!/bin/sh\nexit 1\n'
/** Replaces the shell functions that find the Docker daemon in /proc. */
const fakeEngineFunctions =
  'is_engine() { [ -e "$FAKE/engine" ] && [ ! -e "$FAKE/stop-fails" ]; }; find_engine() { echo 1; }'

/**
 * Returns a script that pauses the job, so that a test can interrupt it. The script waits until the file `go`
 * exists or the test folder is deleted, and then runs the shell command in `then`.
 */
export const blockingChange = (then: string): string =>
  `read -r pid _ </proc/self/stat; process_identity $pid >"$FAKE/change"; : >"$FAKE/reached"
  while [ -d "$FAKE" ] && [ ! -e "$FAKE/go" ]; do sleep 0.05; done; ${then}`

export const waitForExit = (child: ChildProcess): Promise<void> =>
  new Promise((resolve) => {
    if (child.exitCode !== null || child.signalCode !== null) resolve()
    else child.once('exit', () => resolve())
  })

type JobScripts = Pick<Job, 'change' | 'undo' | 'after' | 'trial'>
export type FakeJobNode = ReturnType<typeof createFakeJobNode>

/** Creates a fake running manager with an encrypted TLS key. The argument is the shell to test, with its flags. */
export function createFakeJobNode([program = 'sh', ...flags]: readonly string[] = []) {
  const baseDir = mkdtempSync(join(tmpdir(), 'swarmdeck-job-'))
  const root = join(baseDir, 'a docker root')
  const fake = join(baseDir, 'fake')
  const dir = join(root, 'swarmdeck-abcdef')
  const env = { PATH: `${fake}:${process.env['PATH'] ?? ''}`, FAKE: fake }
  const at = (...path: string[]): string => join(root, ...path)
  let guard: ChildProcess | null = null
  for (const folder of [join(fake, 'containers'), dir, at('swarm', 'raft'), at('swarm', 'certificates')]) {
    mkdirSync(folder, { recursive: true })
  }
  writeFileSync(at('swarm', 'raft', 'wal'), 'present')
  writeFileSync(at('swarm', 'certificates', 'swarm-node.key'), 'locked', { mode: 0o600 })
  writeFileSync(join(fake, 'systemctl'), systemctl, { mode: 0o755 })
  writeFileSync(join(fake, 'docker'), docker, { mode: 0o755 })
  writeFileSync(join(fake, 'systemd-run'), systemdRun, { mode: 0o755 })
  writeFileSync(join(fake, 'engine'), '')

  /** Starts the job and returns the process that supervises it. */
  function start(job: JobScripts): ChildProcess {
    for (const name of ['status', 'changing', 'changed', 'finished', 'trial', 'kept', 'undone']) {
      rmSync(join(dir, name), { force: true })
    }
    const service = { kind: 'systemd', units: ['docker.service', 'docker.socket'] } as const
    // Fake the daemon lookup, shorten the sleeps and replace `sh` with the shell under test.
    const work = dockerRestartScript({ rootDir: root, service, ...job })
      .replace(findEngine, fakeEngineFunctions)
      .replaceAll(/sleep (?:0\.2|[12])\b/g, 'sleep 0.02')
      .replaceAll('/bin/sh "$dir/work"', `${[program, ...flags].join(' ')} "$dir/work"`)
    writeFileSync(join(dir, 'work'), work)
    const withShell = guardScript.replaceAll('sh "$dir/work"', `${[program, ...flags].join(' ')} "$dir/work"`)
    writeFileSync(join(dir, 'guard'), withShell)
    guard = spawn(program, [...flags, join(dir, 'guard'), dir], { env, stdio: 'ignore', detached: true })
    return guard
  }
  const shell = (script: string): string =>
    execFileSync(program, [...flags, '-c', `dir='${dir}'\n${script}`], {
      env,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    })
  return {
    root,
    fake,
    dir,
    at,
    text: (...path: string[]): string => readFileSync(at(...path), 'utf8'),
    /** The arguments of each systemctl call. */
    calls: (): string[] =>
      existsSync(join(fake, 'calls')) ? readFileSync(join(fake, 'calls'), 'utf8').trim().split('\n') : [],
    runs: (): boolean => existsSync(join(fake, 'engine')),
    /** Adds a running container. If `task` is empty, the container does not belong to a service. */
    contain: (name: string, task = ''): void => writeFileSync(join(fake, 'containers', name), task),
    /** The running containers. */
    containers: (): string[] => readdirSync(join(fake, 'containers')).sort(),
    /** The containers passed to `docker start`, in order. */
    started: (): string[] =>
      existsSync(join(fake, 'started')) ? readFileSync(join(fake, 'started'), 'utf8').trim().split('\n') : [],
    status: (): JobStatus =>
      parseJobStatus(existsSync(join(dir, 'status')) ? readFileSync(join(dir, 'status'), 'utf8') : ''),
    start,
    run: async (job: JobScripts): Promise<void> => waitForExit(start(job)),
    /** Runs a script as Swarmdeck would, with `$dir` set. */
    shell,
    /** Runs Swarmdeck's status script. As a side effect, that script cleans up after an interrupted job. */
    ask: (): JobStatus =>
      parseJobStatus(
        shell(statusScript.replace('sh "$dir/work"', `${[program, ...flags].join(' ')} "$dir/work"`)),
      ),
    /** Waits until a `blockingChange` has started. */
    reached: (): Promise<number> =>
      eventually(() => {
        if (!existsSync(join(fake, 'reached'))) throw new Error('the change has not started')
      }),
    /** Whether the process of a `blockingChange` still exists. */
    isChangeRunning: (): boolean =>
      shell(`${processFunctions}\n! is_running "$(cat "$FAKE/change")" || echo running`) !== '',
    workerId: (): string => readFileSync(at('swarmdeck.lock', 'who'), 'utf8').split(' ')[0] ?? '',
    close: (): void => {
      // Kill the job's process group. Otherwise the job could wait several minutes for Swarmdeck to confirm
      // its change.
      if (guard?.pid !== undefined) shell(`kill -KILL -${guard.pid} 2>/dev/null || :`)
      // Retry the removal, because the process that restarts containers may still be writing files. It runs
      // in its own session, so it survives the kill above.
      rmSync(baseDir, { recursive: true, force: true, maxRetries: 5 })
    },
  }
}
