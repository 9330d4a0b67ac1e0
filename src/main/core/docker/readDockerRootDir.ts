import { z } from 'zod'
import type { Engine } from './engine.ts'
import { parseRecord, text } from './fieldSchemas.ts'
import { readInfo } from './api/system.ts'

const rootRecord = z.object({ DockerRootDir: text })

/** Returns Docker's data directory, such as `/var/lib/docker`. */
export async function readDockerRootDir(
  engine: Engine,
  signal: AbortSignal,
  about = 'Docker',
): Promise<string> {
  const raw = await readInfo(engine, signal, { about })
  return parseRecord(rootRecord, raw, 'the system info').DockerRootDir || '/var/lib/docker'
}
