import { isDeepStrictEqual } from 'node:util'
import type { TestApp } from '../appFixture.ts'
import { formatSignal, recordSignals, type Signal } from './recordSignals.ts'

/**
 * Fails if an app lists a problem or sends a message during the work. Suggestions are not problems. It reads the
 * window's stream, which can skip a problem that lasts under 200 ms.
 * @param work receives each app's signals, so that it can wait for an exception
 * @param exceptions a signal is allowed if it has all the fields of an entry
 */
export async function expectQuiet<T>(
  apps: TestApp | readonly TestApp[],
  work: (signals: ReadonlyArray<readonly Signal[]>) => T | Promise<T>,
  exceptions: ReadonlyArray<Partial<Signal>> = [],
): Promise<T> {
  const recorders = await Promise.all([apps].flat().map(recordSignals))
  const result = (async () => work(recorders.map(({ signals }) => signals)))()
  const cause = await result.then(
    () => undefined,
    (error: unknown) => error,
  )
  await Promise.all(recorders.map((each) => each.stop()))
  const noise = recorders.flatMap(({ signals }, index) =>
    signals
      .filter((signal) => !exceptions.some((fields) => isDeepStrictEqual({ ...signal, ...fields }, signal)))
      .map((signal) => `app ${index + 1}: ${formatSignal(signal)}`),
  )
  if (noise.length > 0) throw new Error(`Expected no problem or message:\n${noise.join('\n')}`, { cause })
  return result
}
