// Logs, events and objects are timestamped with the manager's clock. The local clock may be minutes off.
import { z } from 'zod'
import type { Engine } from '../../docker/engine.ts'
import { readInfo } from '../../docker/api/system.ts'

const infoTime = z.object({ SystemTime: z.string().nullish() })

/** Unix time in milliseconds, from GET /info. Falls back to the local time if Docker reports none. */
export async function readManagerTime(engine: Engine, signal: AbortSignal): Promise<number> {
  const info = infoTime.safeParse(await readInfo(engine, signal, { about: 'the system information' }))
  const time = Date.parse(info.data?.SystemTime ?? '')
  return Number.isNaN(time) ? Date.now() : time
}
