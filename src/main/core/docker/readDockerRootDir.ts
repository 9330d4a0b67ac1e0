import { z } from 'zod'
import type { Engine } from './engine.ts'
import { parseRecord, text } from './fieldSchemas.ts'
import { requestJson } from './readRequests.ts'

const rootRecord = z.object({ DockerRootDir: text })

/** Returns Docker's data directory, such as `/var/lib/docker`. */
export async function readDockerRootDir(engine: Engine, signal: AbortSignal): Promise<string> {
  const raw = await requestJson(engine, { path: '/info', about: 'Docker' }, signal)
  return parseRecord(rootRecord, raw, 'the system info').DockerRootDir || '/var/lib/docker'
}
