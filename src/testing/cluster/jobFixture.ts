// For tests: a folder that stands for a machine, in which the job's scripts run for real, in the shells of the machines they
// may meet; only the engine is played.
import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually } from '../lab/eventually.ts'
import { guardScript, jobScript, type Job } from '../../main/features/cluster/raftState/jobScript.ts'
import { findEngine, lives } from '../../main/features/cluster/raftState/lookScript.ts'
import { statusOf, statusScript, type JobStatus } from '../../main/features/cluster/raftState/workplace.ts'

/** Those that are here, as `describe.each` takes them: for what shells do differently, as signals and jobs. */
export const shells = [['sh'], ['bash', '--posix'], ['busybox', 'sh']]
  .filter(([program = '']) => ['/bin', '/usr/bin'].some((place) => existsSync(join(place, program))))
  .map((words) => ({ shell: words.join(' '), words }))

/** Plays systemctl: an engine that is a file, whose containers end with it, and what it was told. */
const systemctl = `#!/bin/sh
echo "$*" >>"$FAKE/calls"
if [ "$1" = stop ]; then [ ! -e "$FAKE/stop-fails" ] || exit 1; rm -f "$FAKE/engine" "$FAKE/containers/"*; fi
if [ "$1" = start ]; then [ ! -e "$FAKE/start-fails" ] || exit 1; : >"$FAKE/engine"; fi
exit 0
`
/** Plays docker: whether the machine leads a swarm; containers, each a file that holds its task, and starting one. */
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
/** Whatever runs the tests, nothing is handed to its systemd. */
const systemdRun = '#!/bin/sh\nexit 1\n'
/** In place of the look into /proc. */
const playedEngine =
  'is_engine() { [ -e "$FAKE/engine" ] && [ ! -e "$FAKE/stop-fails" ]; }; find_engine() { echo 1; }'

/** A change that waits until it is told, to be caught in the middle; one that outlives its test ends with the folder. */
export const slow = (then: string): string =>
  `: >"$FAKE/reached"; while [ -d "$FAKE" ] && [ ! -e "$FAKE/go" ]; do sleep 0.05; done; ${then}`

export const ended = (child: ChildProcess): Promise<void> =>
  new Promise((resolve) => {
    if (child.exitCode !== null || child.signalCode !== null) resolve()
    else child.once('exit', () => resolve())
  })

type Work = Pick<Job, 'change' | 'undo' | 'after' | 'trial'>
export type PlayedMachine = ReturnType<typeof playedMachine>

/** A manager with a locked key, whose engine runs. @param shell its program and flags */
export function playedMachine([program = 'sh', ...flags]: readonly string[] = []) {
  const place = mkdtempSync(join(tmpdir(), 'swarmdeck-job-'))
  const root = join(place, 'a docker root')
  const fake = join(place, 'fake')
  const dir = join(root, 'swarmdeck-abcdef')
  const surroundings = { PATH: `${fake}:${process.env['PATH'] ?? ''}`, FAKE: fake }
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

  /** Starts it as the machine would, and answers its guard. */
  function start(job: Work): ChildProcess {
    for (const name of ['status', 'changed', 'finished', 'trial', 'kept', 'undone']) {
      rmSync(join(dir, name), { force: true })
    }
    const service = { kind: 'systemd', units: ['docker.service', 'docker.socket'] } as const
    // Before each command the guard is told apart from the real shell's name: `sh` stands for the one under test.
    const work = jobScript({ rootDir: root, service, ...job })
      .replace(findEngine, playedEngine)
      .replaceAll(/sleep (?:0\.2|[12])\b/g, 'sleep 0.02')
      .replaceAll('/bin/sh "$dir/work"', `${[program, ...flags].join(' ')} "$dir/work"`)
    writeFileSync(join(dir, 'work'), work)
    const withShell = guardScript.replaceAll('sh "$dir/work"', `${[program, ...flags].join(' ')} "$dir/work"`)
    writeFileSync(join(dir, 'guard'), withShell)
    guard = spawn(program, [...flags, join(dir, 'guard'), dir], { env: surroundings, stdio: 'ignore' })
    return guard
  }
  const shell = (script: string): string =>
    execFileSync(program, [...flags, '-c', `dir='${dir}'\n${script}`], {
      env: surroundings,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    })
  return {
    root,
    fake,
    dir,
    at,
    text: (...path: string[]): string => readFileSync(at(...path), 'utf8'),
    /** What systemctl was told. */
    calls: (): string[] =>
      existsSync(join(fake, 'calls')) ? readFileSync(join(fake, 'calls'), 'utf8').trim().split('\n') : [],
    runs: (): boolean => existsSync(join(fake, 'engine')),
    /** Lets a container run there. @param task of a service; empty for a plain one */
    contain: (name: string, task = ''): void => writeFileSync(join(fake, 'containers', name), task),
    /** Those that run. */
    containers: (): string[] => readdirSync(join(fake, 'containers')).sort(),
    /** The containers that were told to start, in order. */
    started: (): string[] =>
      existsSync(join(fake, 'started')) ? readFileSync(join(fake, 'started'), 'utf8').trim().split('\n') : [],
    status: (): JobStatus =>
      statusOf(existsSync(join(dir, 'status')) ? readFileSync(join(dir, 'status'), 'utf8') : ''),
    start,
    run: async (job: Work): Promise<void> => ended(start(job)),
    /** Runs a script as Swarmdeck would, with `$dir` set. */
    shell,
    /** Its status as Swarmdeck asks for it, which ends what was broken off. */
    ask: (): JobStatus =>
      statusOf(shell(statusScript.replace('sh "$dir/work"', `${[program, ...flags].join(' ')} "$dir/work"`))),
    /** Until a slow change is under way. */
    reached: (): Promise<number> =>
      eventually(() => {
        if (!existsSync(join(fake, 'reached'))) throw new Error('the change has not begun')
      }),
    workerId: (): string => readFileSync(at('swarmdeck.lock', 'who'), 'utf8').split(' ')[0] ?? '',
    close: (): void => {
      guard?.kill('SIGKILL')
      // A job that is still on trial would go on for minutes.
      shell(`${lives}\nwork=$(cat "$dir/worker" 2>/dev/null); ! lives "$work" || kill -KILL "\${work%% *}"`)
      rmSync(place, { recursive: true, force: true })
    },
  }
}
