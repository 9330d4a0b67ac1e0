// `npm run screenshots [-- FOLDER] [--only demo|machines|trouble|sizes] [--demo NAME]`: pictures of the Electron window. With a folder
// all of them, light and dark, some of them narrow; without one those that the manual shows, in docs/screenshots. Those of the
// set-up and of a swarm in trouble are of real machines: where no lab can run they are left as they are.
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startDesktopSession } from '../e2e/electron/session.ts'
import { ensureBuilt } from './ensureBuilt.ts'
import { root } from './nodeVersion.mjs'
import { Camera } from './pictures/camera.ts'
import { takeDemo } from './pictures/demo.ts'
import { takeMachines, takeTroubleAlone } from './pictures/machines.ts'
import { takeSizes } from './pictures/sizes.ts'

const { values, positionals } = parseArgs({
  // --demo: one picture of the demo swarm by its name, as in stack-plan.
  options: { only: { type: 'string' }, demo: { type: 'string' } },
  allowPositionals: true,
})
if (values.only !== undefined && !['demo', 'machines', 'trouble', 'sizes'].includes(values.only))
  throw new Error(`--only takes demo, machines, trouble or sizes, not ${values.only}.`)
const folder = positionals[0] ?? join(root, 'docs', 'screenshots')
const manual = ['README.md', ...readdirSync(join(root, 'docs')).map((name) => `docs/${name}`)]
  .filter((name) => name.endsWith('.md'))
  .map((name) => readFileSync(join(root, name), 'utf8'))
const inManual = new Set(manual.flatMap((text) => text.match(/(?<=screenshots\/)[\w-]+\.png/g) ?? []))
mkdirSync(folder, { recursive: true })
await ensureBuilt()
const session = await startDesktopSession()
const camera = new Camera(folder, positionals[0] === undefined ? inManual : null)
const failed: string[] = []
try {
  const isWhole = values.only === undefined && values.demo === undefined
  if (isWhole || values.only === 'demo' || values.demo !== undefined)
    failed.push(...(await takeDemo(session, camera, values.demo)))
  if (isWhole || values.only === 'machines') await takeMachines(session, camera)
  // A part of the machines' pictures, for whoever changes its pages.
  if (values.only === 'trouble') await takeTroubleAlone(session, camera)
  if (values.only === 'sizes') await takeSizes(session, camera)
} finally {
  await session.close()
}
if (failed.length > 0) {
  process.stderr.write(`Not taken:\n${failed.join('\n')}\n`)
  process.exitCode = 1
}
