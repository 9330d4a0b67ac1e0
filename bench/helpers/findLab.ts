// Provides a lab (a local test swarm) for a benchmark. Reuses a running lab if SWARMDECK_LAB and
// SWARMDECK_LAB_NET are both set, and otherwise starts a new lab.
import { installMissing } from '../../scripts/lab/debianPackages.ts'
import { startLab, whyNoLab } from '../../scripts/lab/labControl.ts'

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
