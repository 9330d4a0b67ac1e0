import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The compiled app. Builds of the same sources have the same ID. */
export interface Build {
  readonly id: string
  readonly outDir: string
}

/** Returns undefined if the folder holds no build, for example when Swarmdeck runs from its sources. */
export function readBuild(outDir: string): Build | undefined {
  try {
    const id = readFileSync(join(outDir, 'main', 'build-id'), 'utf8')
    return /^\w+$/.test(id) ? { id, outDir } : undefined
  } catch {
    return undefined
  }
}
