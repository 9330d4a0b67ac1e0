// The routing mesh needs the VM's kernel.
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished, test } from 'vitest'
import { deployUnderTraffic } from '../../testing/compose/deployUnderTraffic.ts'
import {
  cleanVm,
  forwardToVm,
  hasVm,
  nodeAddress,
  VM_TIMEOUT_MS,
  writeVmSshConfig,
} from '../../testing/lab/vmLab.ts'

const compose = 'services: { web: { build: ., ports: ["8080:80"] } }\n'

test.skipIf(!hasVm)('deploys drop no request through the routing mesh', { timeout: 2_400_000 }, async () => {
  const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-mesh-'))
  onTestFinished(() => rmSync(homeDir, { recursive: true, force: true }))
  mkdirSync(join(homeDir, '.ssh'))
  writeVmSshConfig(join(homeDir, '.ssh'))
  await cleanVm()
  onTestFinished(cleanVm, VM_TIMEOUT_MS)
  const socketPath = join(homeDir, 'site.sock')
  const forward = forwardToVm(socketPath, `${nodeAddress(2)}:8080`)
  onTestFinished(() => void forward.kill())
  const env = { DOCKER_HOST: `ssh://root@${nodeAddress(1)}` }
  await deployUnderTraffic(compose, { homeDir, env }, { socketPath })
})
