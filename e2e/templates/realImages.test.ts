// Deploys every built-in template with its real images. `npm run test:all -- --templates` starts the required lab.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { hasLab } from '#testing/lab/labMachines.ts'
import { labApp, type LabApp } from '#testing/lab/labApp.ts'
import { tryTemplate } from '#testing/stacks/tryTemplate.ts'
import { builtInTemplates } from '../../src/main/features/stacks/templates/builtIn/index.ts'

const image = process.env['SWARMDECK_TEMPLATE_IMAGE']
/** Public images need extra time to download. */
const TIMEOUT_MS = image === undefined ? 15 * 60_000 : 60_000
const STABLE_MS = 30_000

let lab: LabApp
beforeAll(async () => {
  if (hasLab) lab = await labApp([1])
})
afterAll(async () => {
  if (hasLab) await lab.close()
})

it.skipIf(!hasLab).each(builtInTemplates.map((template) => [template.entry.id, template] as const))(
  '%s',
  async (_, template) => {
    const { outcome, report } = await tryTemplate(lab, template, {
      image,
      timeoutMs: TIMEOUT_MS,
      stableMs: STABLE_MS,
    })
    expect(outcome, report).toBe('works')
  },
  TIMEOUT_MS + 5 * 60_000,
)
