// Deploys the sample projects with `swarmdeck up` on three nodes, and expects Compose's answers. Their ports use
// the routing mesh, which needs the VM's kernel. The registry has only the base images.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { sampleProjects, sendProbe, writeProject, type ProbeTarget } from '#testing/compose/sampleProjects.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  cleanVm,
  copyDatabaseImages,
  hasVm,
  inVm,
  nfsServer,
  nodeAddress,
  VM_TIMEOUT_MS,
  writeVmSshConfig,
} from '#testing/lab/vmLab.ts'
import { runCommand } from '../../../src/cli/stack/runCommand.ts'
import { createPrinter } from '../../../src/cli/stack/terminal.ts'
import { fakeStreams } from '#testing/stacks/fakeStreams.ts'

const addresses = [1, 2, 3].map(nodeAddress)
const target: ProbeTarget = {
  addresses,
  clientAddress: nfsServer,
  run: (address, command) =>
    inVm(
      ...(address === null ? [] : ['lab.sh', 'exec', `node${addresses.indexOf(address) + 1}`]),
      ...command,
    ),
}

describe.skipIf(!hasVm)('after swarmdeck up', { timeout: 1_200_000 }, () => {
  let home = ''
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'swarmdeck-up-'))
    mkdirSync(join(home, '.ssh'))
    writeVmSshConfig(join(home, '.ssh'))
    await cleanVm()
  }, VM_TIMEOUT_MS)
  afterEach(() => cleanVm(), VM_TIMEOUT_MS)
  afterAll(() => rmSync(home, { recursive: true, force: true }))

  async function up(cwd: string) {
    let [json, log] = ['', '']
    const code = await runCommand(
      'up',
      ['--json', '--timeout', '15m', '-H', `ssh://root@${nodeAddress(1)}`],
      {
        homeDir: home,
        cwd,
        env: {},
        out: createPrinter({ write: (text) => (json += text) }, {}),
        err: createPrinter({ write: (text) => (log += text) }, {}),
        ...fakeStreams(),
        confirm: null,
        interrupt: new AbortController().signal,
      },
    )
    return { code, json, log }
  }

  it.each(sampleProjects)('$name gives Compose’s answers, or says what differs', async (project) => {
    if (project.name === 'notes') await copyDatabaseImages()
    const { code, json, log } = await up(writeProject(home, project))
    if (project.refused !== undefined) {
      expect(code).not.toBe(0)
      for (const service of project.refused) expect(log).toContain(`${service} cannot be deployed`)
      return
    }
    expect(code, log).toBe(0)
    for (const probe of project.probes) {
      if (probe.differs === undefined)
        await eventually(async () => expect(await sendProbe(probe, target), log).toBe(probe.answer), 60_000)
      else {
        expect(await sendProbe(probe, target)).not.toBe(probe.answer)
        expect(json).toContain(`"${probe.differs}"`)
      }
    }
  })
})
