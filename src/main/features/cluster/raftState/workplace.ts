// A private folder on a machine in which its Raft state is copied, received or changed; what happens there outlives the
// link. It goes away by itself when nobody asks for it any more.
import { AppError } from '../../../../shared/errors.ts'
import { shellQuote } from '../../../../shared/text/shellQuote.ts'
import type { Shell } from '../../../core/hosts/host.ts'
import { checksum, detach, guardScript, jobScript, keeperScript, type Job } from './jobScript.ts'
import { lives } from './lookScript.ts'

/** How the job stands, as its status line says. */
export type JobStatus =
  | { readonly phase: 'stopping' | 'changing' | 'starting' | 'trying' | 'started' | 'packing' }
  | { readonly phase: 'packed'; readonly sha256: string; readonly bytes: number }
  /** The engine runs again and nothing was changed. */
  | { readonly phase: 'failed'; readonly reason: string }
  /** It failed, and the engine does not start. */
  | { readonly phase: 'down'; readonly reason: string; readonly said: string }
  /** The folder is not there (any more). */
  | { readonly phase: 'gone' }
  /** Nothing was said yet. */
  | { readonly phase: 'waiting' }

export interface Workplace {
  readonly dir: string
  /** Each throws what its shell throws, as in `link.lost`. */
  write(name: string, text: string, signal: AbortSignal): Promise<void>
  /** Starts the job. Once only for each token: the answer to a first try may have been lost. */
  start(job: Job, token: string, signal: AbortSignal): Promise<void>
  status(signal: AbortSignal): Promise<JobStatus>
  /** Asks the job to end at its next step and start the engine; a change on trial is undone. */
  stop(signal: AbortSignal): Promise<void>
  /** Ends a trial: the change stays, unless the machine has begun to undo it. */
  keep(signal: AbortSignal): Promise<void>
  /** Deletes it. Errors: `host.commandFailed` while the engine is down, which the folder remembers. */
  remove(signal: AbortSignal): Promise<void>
  /** The script with `$dir` set and `checksum` defined, as root; its stdout. */
  run(script: string, signal: AbortSignal): Promise<string>
  /** The same as bytes. */
  bytes(script: string, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** Writes a file of any size as it comes; answers its SHA-256 as told there. */
  receive(name: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<string>
}

/** A job that died with its guard, in a power loss for instance, is brought to its end before its status is told. */
export const statusScript = String.raw`
[ -d "$dir" ] || { echo gone; exit 0; }
: >"$dir/hold"
${lives}
if [ -e "$dir/busy" ] && ! lives "$(cat "$dir/busy")" && ! lives "$(cat "$dir/worker" 2>/dev/null)"; then
  if [ -e "$dir/down" ]; then sh "$dir/work" rescue "$dir" </dev/null >>"$dir/log" 2>&1
  elif [ ! -e "$dir/finished" ]; then rm -f "$dir/busy"; echo 'failed it was ended on the machine' >"$dir/status"
  fi
fi
cat "$dir/status" 2>/dev/null || echo waiting
tail -n 5 "$dir/log" 2>/dev/null
:`

/** Both the machine and this may decide; the first to rename the file does. */
export const keepScript = 'mv "$dir/trial" "$dir/kept" 2>/dev/null || :'

const dirForm = /^\/[^\n]*\/swarmdeck-[A-Za-z0-9]{6}$/

/** Makes the folder beside the state it works on. @param shell a shell there, asked for anew each time */
export async function makeWorkplace(
  shell: (signal: AbortSignal) => Promise<Shell>,
  rootDir: string,
  signal: AbortSignal,
): Promise<Workplace> {
  const root = shellQuote(rootDir)
  const said = await (
    await shell(signal)
  ).must(
    `umask 077; dir=$(mktemp -d ${root}/swarmdeck-XXXXXX) || exit 1; cat >"$dir/keeper"; ${detach}\ndetach keeper; echo "$dir"`,
    { signal, asRoot: true, input: keeperScript },
  )
  const dir = said.trim()
  if (!dirForm.test(dir))
    throw new AppError('engine.failed', 'No folder could be made beside the Raft state.')
  return workplaceIn(shell, dir)
}

export function workplaceIn(shell: (signal: AbortSignal) => Promise<Shell>, dir: string): Workplace {
  const preface = `umask 077; dir=${shellQuote(dir)}; : >"$dir/hold" || exit 1; ${checksum}\n`
  const must = async (script: string, signal: AbortSignal, input?: string): Promise<string> =>
    (await shell(signal)).must(`${preface}${script}`, {
      signal,
      asRoot: true,
      ...(input === undefined ? {} : { input }),
    })
  const write = async (name: string, text: string, signal: AbortSignal): Promise<void> => {
    const file = shellQuote(name)
    await must(`cat >"$dir/"${file}.part && mv -f "$dir/"${file}.part "$dir/"${file}`, signal, text)
  }
  return {
    dir,
    write,
    async start(job, token, signal) {
      await write('work', jobScript(job), signal)
      await write('guard', guardScript, signal)
      await must(
        String.raw`${detach}
${lives}
[ ! -e "$dir/begun-${token}" ] || exit 0
rm -f "$dir/status" "$dir/stop" "$dir/changing" "$dir/changed" "$dir/finished" "$dir/worker"
rm -f "$dir/trial" "$dir/kept" "$dir/undone"
: >"$dir/begun-${token}"
who $$ >"$dir/busy"
detach guard
waited=0
while [ "$(cat "$dir/busy" 2>/dev/null)" = "$(who $$)" ] && [ $waited -lt 100 ]; do
  sleep 0.1 2>/dev/null || sleep 1
  waited=$((waited+1))
done`,
        signal,
      )
    },
    async status(signal) {
      const asked = await (
        await shell(signal)
      ).must(`dir=${shellQuote(dir)}\n${statusScript}`, { signal, asRoot: true })
      return statusOf(asked)
    },
    stop: async (signal) => void (await must(': >"$dir/stop"', signal)),
    keep: async (signal) => void (await must(keepScript, signal)),
    async remove(signal) {
      await (
        await shell(signal)
      ).must(`[ ! -e ${shellQuote(dir)}/down ] && rm -rf ${shellQuote(dir)}`, { signal, asRoot: true })
    },
    run: (script, signal) => must(script, signal),
    async *bytes(script, signal) {
      yield* (await shell(signal)).bytes(`${preface}${script}`, { signal, asRoot: true })
    },
    async receive(name, bytes, signal) {
      const file = `"$dir/"${shellQuote(name)}`
      // It is not forgotten while it grows.
      const said = await (
        await shell(signal)
      ).must(
        `${preface}: >${file}.part || exit 1
(while [ -e ${file}.part ]; do : >"$dir/hold"; sleep 30; done) </dev/null >/dev/null 2>&1 &
cat >${file}.part && mv -f ${file}.part ${file} && checksum ${file}`,
        { signal, asRoot: true, input: bytes },
      )
      return said.trim()
    },
  }
}

/** @param said the status line, and below it the end of what the job's commands printed */
export function statusOf(said: string): JobStatus {
  const [line = '', ...log] = said.split('\n')
  const [phase = '', ...words] = line.trim().split(' ')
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
      const [sha256 = '', bytes = ''] = words
      if (/^[0-9a-f]{64}$/.test(sha256) && /^\d+$/.test(bytes)) return { phase, sha256, bytes: Number(bytes) }
      return { phase: 'failed', reason: 'its checksum could not be told' }
    }
    case 'failed':
      return { phase, reason: words.join(' ') }
    case 'down':
      return { phase, reason: words.join(' '), said: log.join('\n').trim() }
    default:
      return { phase: 'waiting' }
  }
}
