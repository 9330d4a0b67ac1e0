// A private working directory on a node for copying, receiving and changing Raft state. Its jobs survive a
// lost connection. The node deletes idle working directories automatically.
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { finishRequest } from '../docker/finishRequestAfterAbort.ts'
import type { Shell } from '../hosts/host.ts'
import {
  checksumFunction,
  detachFunction,
  guardScript,
  dockerRestartScript,
  cleanupScript,
  type Job,
} from './dockerRestartScript.ts'
import { processFunctions } from './inspectScript.ts'

export type JobStatus =
  | { readonly phase: 'stopping' | 'changing' | 'starting' | 'trying' | 'started' | 'packing' }
  | { readonly phase: 'packed'; readonly sha256: string; readonly bytes: number }
  /** Docker is running again, and nothing was changed. */
  | { readonly phase: 'failed'; readonly reason: string }
  /** The job failed, and Docker does not start. */
  | { readonly phase: 'down'; readonly reason: string; readonly output: string }
  /** The working directory does not exist. */
  | { readonly phase: 'gone' }
  /** The job has not reported a status yet. */
  | { readonly phase: 'waiting' }

/** All methods pass on errors from the node's shell, such as `link.lost`. */
export interface WorkDir {
  readonly dir: string
  /** Atomically writes a file in the working directory. */
  write(name: string, text: string, signal: AbortSignal): Promise<void>
  /** Starts the job. A second call with the same `token` does not start it again, so retries are safe. */
  start(job: Job, token: string, signal: AbortSignal): Promise<void>
  status(signal: AbortSignal): Promise<JobStatus>
  /** Asks the job to stop at its next step, roll back any uncommitted change and start Docker. */
  stop(signal: AbortSignal): Promise<void>
  /** Makes the change permanent. Does nothing if a rollback has already started. */
  commit(signal: AbortSignal): Promise<void>
  /** Deletes the working directory. Throws AppError `host.commandFailed` instead if Docker may still be stopped. */
  remove(signal: AbortSignal): Promise<void>
  /** Runs a script as root and returns its stdout. The script can use `$dir` and the shell function `checksum`. */
  run(script: string, signal: AbortSignal): Promise<string>
  /** Like `run`, but streams stdout as bytes. */
  bytes(script: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Streams a file to the node and returns the SHA-256 computed there. */
  receive(name: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<string>
}

/**
 * Prints the job's status. If the job and its supervisor script have both died, for example in a power loss,
 * this script first cleans up after them.
 */
export const statusScript = String.raw`
[ -d "$dir" ] || { echo gone; exit 0; }
: >"$dir/hold"
${processFunctions}
if [ -e "$dir/busy" ] && ! is_running "$(cat "$dir/busy")" && ! is_running "$(cat "$dir/worker" 2>/dev/null)"; then
  if [ -e "$dir/down" ]; then sh "$dir/work" rescue "$dir" </dev/null >>"$dir/log" 2>&1
  elif [ ! -e "$dir/finished" ]; then rm -f "$dir/busy"; echo 'failed the job was terminated' >"$dir/status"
  fi
fi
cat "$dir/status" 2>/dev/null || echo waiting
tail -n 5 "$dir/log" 2>/dev/null
:`

/** Commits the job's change by renaming the `trial` file. Does nothing if a rollback has already renamed it. */
export const commitScript = 'mv "$dir/trial" "$dir/kept" 2>/dev/null || :'

const dirPattern = /^\/[^\n]*\/swarmdeck-[A-Za-z0-9]{6}$/

/** Creates the directory inside `rootDir`. `shell` is called for every request, so that it can reconnect. */
export async function createWorkDir(
  shell: (signal: AbortSignal) => Promise<Shell>,
  rootDir: string,
  signal: AbortSignal,
): Promise<WorkDir> {
  const root = shellQuote(rootDir)
  const nodeShell = await shell(signal)
  const output = await finishRequest(signal, (requestSignal) =>
    nodeShell.runOrThrow(
      `umask 077; dir=$(mktemp -d ${root}/swarmdeck-XXXXXX) || exit 1; cat >"$dir/keeper"; ${detachFunction}\ndetach keeper; echo "$dir"`,
      { signal: requestSignal, asRoot: true, input: cleanupScript },
    ),
  )
  const dir = output.trim()
  if (!dirPattern.test(dir))
    throw new AppError(
      'engine.failed',
      'A working directory could not be created in Docker’s data directory.',
    )
  return openWorkDir(shell, dir)
}

export function openWorkDir(shell: (signal: AbortSignal) => Promise<Shell>, dir: string): WorkDir {
  const preface = `umask 077; dir=${shellQuote(dir)}; : >"$dir/hold" || exit 1; ${checksumFunction}\n`
  const runAsRoot = async (script: string, signal: AbortSignal, input?: string): Promise<string> =>
    (await shell(signal)).runOrThrow(`${preface}${script}`, {
      signal,
      asRoot: true,
      ...(input === undefined ? {} : { input }),
    })
  const write = async (name: string, text: string, signal: AbortSignal): Promise<void> => {
    const file = shellQuote(name)
    await runAsRoot(`cat >"$dir/"${file}.part && mv -f "$dir/"${file}.part "$dir/"${file}`, signal, text)
  }
  return {
    dir,
    write,
    async start(job, token, signal) {
      await write('work', dockerRestartScript(job), signal)
      await write('guard', guardScript, signal)
      await runAsRoot(
        String.raw`${detachFunction}
${processFunctions}
[ ! -e "$dir/begun-${token}" ] || exit 0
rm -f "$dir/status" "$dir/stop" "$dir/changing" "$dir/changed" "$dir/finished" "$dir/worker"
rm -f "$dir/trial" "$dir/kept" "$dir/undone"
: >"$dir/begun-${token}"
process_identity $$ >"$dir/busy"
detach guard
waited=0
while [ "$(cat "$dir/busy" 2>/dev/null)" = "$(process_identity $$)" ] && [ $waited -lt 100 ]; do
  sleep 0.1 2>/dev/null || sleep 1
  waited=$((waited+1))
done`,
        signal,
      )
    },
    async status(signal) {
      const output = await (
        await shell(signal)
      ).runOrThrow(`dir=${shellQuote(dir)}\n${statusScript}`, { signal, asRoot: true })
      return parseJobStatus(output)
    },
    stop: async (signal) => void (await runAsRoot(': >"$dir/stop"', signal)),
    commit: async (signal) => void (await runAsRoot(commitScript, signal)),
    async remove(signal) {
      await (
        await shell(signal)
      ).runOrThrow(`[ ! -e ${shellQuote(dir)}/down ] && rm -rf ${shellQuote(dir)}`, { signal, asRoot: true })
    },
    run: (script, signal) => runAsRoot(script, signal),
    async *bytes(script, signal) {
      yield* (await shell(signal)).bytes(`${preface}${script}`, { signal, asRoot: true })
    },
    async receive(name, bytes, signal) {
      const file = `"$dir/"${shellQuote(name)}`
      // Touch the file `hold` during a long upload, or the node would consider the working directory idle and
      // delete it.
      const output = await (
        await shell(signal)
      ).runOrThrow(
        `${preface}: >${file}.part || exit 1
(while [ -e ${file}.part ]; do : >"$dir/hold"; sleep 30; done) </dev/null >/dev/null 2>&1 &
cat >${file}.part && mv -f ${file}.part ${file} && checksum ${file}`,
        { signal, asRoot: true, input: bytes },
      )
      return output.trim()
    },
  }
}

/** @param output the status line, followed by the end of the job's log */
export function parseJobStatus(output: string): JobStatus {
  const [line = '', ...log] = output.split('\n')
  const [phase = '', ...fields] = line.trim().split(' ')
  switch (phase) {
    case 'stopping':
    case 'changing':
    case 'starting':
    case 'trying':
    case 'started':
    case 'packing':
    case 'gone':
      return { phase }
    case 'packed': {
      const [sha256 = '', bytes = ''] = fields
      if (/^[0-9a-f]{64}$/.test(sha256) && /^\d+$/.test(bytes)) return { phase, sha256, bytes: Number(bytes) }
      return { phase: 'failed', reason: 'the checksum could not be computed' }
    }
    case 'failed':
      return { phase, reason: fields.join(' ') }
    case 'down':
      return { phase, reason: fields.join(' '), output: log.join('\n').trim() }
    default:
      return { phase: 'waiting' }
  }
}
