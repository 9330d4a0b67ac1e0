// Measures how far a host's clock is ahead of this computer's clock.
import { PassThrough } from 'node:stream'
import type { Shell } from './host.ts'

export interface ClockSample {
  readonly sentAt: number
  readonly receivedAt: number
  /** The host's time, rounded down to `resolutionMs`. */
  readonly hostTime: number
  readonly resolutionMs: number
}

const SAMPLE_COUNT = 3

/**
 * The host read its clock at an unknown moment between each request and its response. Returns the smallest
 * offset that explains all samples, so that a delay never makes a correct clock look wrong.
 */
export function computeClockOffset(samples: readonly ClockSample[]): number | null {
  const valid = samples.filter(({ hostTime }) => Number.isFinite(hostTime))
  if (valid.length === 0) return null
  const min = Math.max(...valid.map(({ hostTime, receivedAt }) => hostTime - receivedAt))
  const max = Math.min(...valid.map(({ hostTime, resolutionMs, sentAt }) => hostTime + resolutionMs - sentAt))
  return min > 0 ? min : Math.min(0, max)
}

/** Samples the clock through a script that is already running, because starting a session can take seconds. */
export async function measureClockOffset(
  shell: Pick<Shell, 'run'>,
  now: () => number,
  signal: AbortSignal,
): Promise<number | null> {
  const input = new PassThrough()
  const samples: ClockSample[] = []
  let sentAt = now()
  let partialLine = ''
  const onOutput = (text: string, from: string): void => {
    if (from !== 'stdout') return
    const lines = `${partialLine}${text}`.split('\n')
    partialLine = lines.pop() ?? ''
    for (const line of lines) {
      if (input.writableEnded) return
      if (line !== 'ready') samples.push({ sentAt, receivedAt: now(), ...parseTime(line) })
      sentAt = now()
      if (samples.length < SAMPLE_COUNT) input.write('\n')
      else input.end()
    }
  }
  try {
    await shell.run('echo ready; while read -r _; do date +%s.%N || exit; done', { signal, input, onOutput })
  } finally {
    input.end()
  }
  return computeClockOffset(samples)
}

/** BusyBox and BSD `date` may not support %N. */
function parseTime(line: string): Pick<ClockSample, 'hostTime' | 'resolutionMs'> {
  const [, seconds, ms] = /^(\d+)\.(?:(\d{3})\d{6})?/.exec(line) ?? []
  return { hostTime: Number(seconds) * 1000 + Number(ms ?? 0), resolutionMs: ms === undefined ? 1000 : 1 }
}
