// Runs the built command on the Node.js that runs this test.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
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

/** Prints the modules that the command has loaded. */
const LIST_MODULES = `
  const loaded = []
  require('node:module').registerHooks({ load: (url, context, next) => (loaded.push(url), next(url, context)) })
  process.on('exit', () => console.log([...loaded, ...process.moduleLoadList].join('\\n')))`

async function deployStack() {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-deploy-'))
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const demo = await startDemoEngine({ nodes: 1, services: 0, randomEvents: false, speed: 100 })
  onTestFinished(() => demo.close())
  const swarmdeck = (line: string, ...nodeFlags: string[]) =>
    run(process.execPath, [...nodeFlags, join(root, 'out/main/cli.js'), ...line.split(' ')], {
      cwd: home,
      env: { HOME: home, DOCKER_HOST: `unix://${demo.socketPath}` },
      timeout: 50_000,
    })
  writeFileSync(join(home, 'stack.yml'), 'services: { web: { image: "nginx:1.27" } }')

  const deploy = await swarmdeck('deploy -c stack.yml shop')
  expect(deploy).toEqual({ ...deploy, code: 0 })
  return { home, swarmdeck }
}

it('deploys a stack and lists its revision', { tags: 'posix' }, async () => {
  const { swarmdeck } = await deployStack()
  expect((await swarmdeck('history shop')).output).toMatch(/^\W*1\s/m)
})

it(
  'loads neither unrelated features nor fetch for the commands that only read',
  { tags: 'posix' },
  async () => {
    const { home, swarmdeck } = await deployStack()
    writeFileSync(join(home, 'list.cjs'), LIST_MODULES)
    for (const line of ['ps -p shop', 'logs -p shop', 'exec -p shop web true', 'status shop']) {
      const { code, output } = await swarmdeck(line, '--require', './list.cjs')
      expect(code, output).toBe(0)
      const sources = (output.match(/^file:.*/gm) ?? [])
        .map((url) => new URL(`${url}.map`))
        .filter((map) => existsSync(map))
        .flatMap((map): string[] => JSON.parse(readFileSync(map, 'utf8')).sources)
      expect(sources.filter((each) => each.endsWith('main/readerApp.ts'))).toHaveLength(1)
      const unrelated = /main\/app\.ts|contract\/index|features\/(backups|setup|alerts|stacks\/deploy)\//
      expect(
        sources.filter((each) => unrelated.test(each)),
        line,
      ).toEqual([])
      expect(output, line).not.toContain('undici')
    }
  },
)
