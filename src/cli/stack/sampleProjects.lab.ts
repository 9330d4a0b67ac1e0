// Checks the sample projects' expected answers against Docker Compose.
import { execFileSync } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../e2e/lab/freshLab.ts'
import { sampleProjects, sendProbe, type ProbeTarget } from '../../testing/compose/sampleProjects.ts'
import { eventually } from '../../testing/lab/eventually.ts'

describe.skipIf(!canStartLab)('under Docker Compose', { timeout: 240_000 }, () => {
  let lab: FreshLab
  let target: ProbeTarget
  const sh = (script: string, ...args: string[]) => lab.exec('node1', 'sh', '-ec', script, ...args)

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1 })
    await lab.lab('databases')
    target = {
      addresses: [lab.address('node1')],
      clientAddress: `${lab.net}.1`,
      run: (address, [program = '', ...args]) =>
        address === null
          ? execFileSync(program, args, { encoding: 'utf8' })
          : lab.exec('node1', program, ...args),
    }
  }, 600_000)
  afterAll(() => lab?.down())

  it.each(sampleProjects)('$name gives its answers', async ({ name, files, probes }) => {
    for (const [path, text] of Object.entries(files))
      await sh('mkdir -p "${0%/*}"; printf %s "$1" >"$0"; chmod 755 "$0"', `/opt/${name}/${path}`, text)
    await sh(`cd /opt/${name}; docker compose up --build -d`)
    for (const probe of probes)
      await eventually(async () => expect(await sendProbe(probe, target)).toBe(probe.answer), 40_000)
    await sh(`cd /opt/${name}; docker compose down`)
  })
})
