// Runs the built command on the Node.js that runs this test.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { ensureBuilt } from '../../scripts/ensureBuilt.ts'
import { root } from '../../scripts/nodeVersion.mjs'
import { run } from '../../scripts/processes.ts'
import { startDemoEngine } from '../../src/demo/engine.ts'

beforeAll(async () => {
  await ensureBuilt()
}, 120_000)

it('deploys a stack and lists its revision', { tags: 'posix' }, async () => {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-deploy-'))
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  onTestFinished(() => demo.close())
  const swarmdeck = (...args: string[]) =>
    run(process.execPath, [join(root, 'out/main/cli.js'), ...args], {
      cwd: home,
      env: { HOME: home, DOCKER_HOST: `unix://${demo.socketPath}` },
      timeout: 50_000,
    })
  writeFileSync(join(home, 'stack.yml'), 'services: { web: { image: "nginx:1.27" } }')

  const deploy = await swarmdeck('deploy', '-c', 'stack.yml', 'shop')
  expect(deploy).toEqual({ ...deploy, code: 0 })
  expect((await swarmdeck('history', 'shop')).output).toMatch(/^\W*1\s/m)
})
