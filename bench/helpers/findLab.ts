// Provides a lab (a local test swarm) for a benchmark. Reuses a running lab if SWARMDECK_LAB and
// SWARMDECK_LAB_NET are both set, and otherwise starts a new lab.
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { installMissing } from '../../scripts/lab/debianPackages.ts'
import { startLab, whyNoLab } from '../../scripts/lab/labControl.ts'

const LAB_SCRIPT = join(import.meta.dirname, '../../e2e/lab/lab.sh')

export interface BenchLab {
  readonly folder: string
  readonly net: string
  down(): void
}

/** @param hosts overrides the default number of hosts if a new lab is started */
export async function findLab(hosts?: number): Promise<BenchLab> {
  const { SWARMDECK_LAB: folder, SWARMDECK_LAB_NET: range } = process.env
  if (folder && range) return { folder, net: range, down: () => {} }
  const installError = await installMissing()
  const reason = await whyNoLab()
  if (reason !== null)
    throw new Error(`Cannot start a lab: ${reason}${installError === null ? '' : ` (${installError})`}.`)
  return startLab({ name: 'bench', range: 200, ...(hosts === undefined ? {} : { hosts }) })
}

/** Runs a command of lab.sh, and resolves to its output. */
export const runLab = async ({ folder }: BenchLab, ...args: string[]): Promise<string> =>
  (await promisify(execFile)(LAB_SCRIPT, args, { env: { ...process.env, LAB: folder } })).stdout

/** Turns the home connection between this computer and the lab on or off. */
export async function setLink(lab: BenchLab, state: 'on' | 'off'): Promise<void> {
  const missing = await installMissing({ 'build-essential': ['gcc'] })
  if (missing !== null) throw new Error(`The slow link needs a C compiler (${missing}).`)
  await runLab(lab, 'link', state)
}
