// Uses the lab in SWARMDECK_LAB if it is set, and otherwise starts one.
import { installMissing } from '../../scripts/debianPackages.ts'
import { startLab, whyNoLab } from '../../scripts/labControl.ts'

export interface LabInUse {
  readonly folder: string
  readonly net: string
  down(): void
}

/** @param hosts overrides the default number of hosts if a new lab is started */
export async function findLab(hosts?: number): Promise<LabInUse> {
  const { SWARMDECK_LAB: folder, SWARMDECK_LAB_NET: range } = process.env
  if (folder && range) return { folder, net: range, down: () => {} }
  const lacking = await installMissing()
  const obstacle = await whyNoLab()
  if (obstacle !== null)
    throw new Error(`Cannot start a lab: ${obstacle}${lacking === null ? '' : ` (${lacking})`}.`)
  return startLab({ name: 'bench', range: 200, ...(hosts === undefined ? {} : { hosts }) })
}
