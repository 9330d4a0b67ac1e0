// `npm run screenshots [-- FOLDER] [--only demo|guide|machines|trouble|sizes] [--demo NAME]`: takes screenshots of the app.
// With FOLDER, it takes every screenshot in the light and dark themes. Some are also taken in a narrow
// window.
// Without FOLDER, it updates the manual's screenshots in docs/screenshots.
// The screenshots of the setup wizard and of failures need a local test swarm. They are skipped if that swarm
// cannot start.
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startDesktopSession } from '../e2e/electron/session.ts'
import { ensureBuilt } from './ensureBuilt.ts'
import { root } from './nodeVersion.mjs'
import { Camera } from './screenshots/takeScreenshot.ts'
import { captureDemo } from './screenshots/demo.ts'
import { captureGuide, captureLab, captureFailuresOnly } from './screenshots/lab.ts'
import { captureSizes } from './screenshots/windowSizes.ts'

const { values, positionals } = parseArgs({
  // --demo selects one screenshot of the demo swarm by name, such as stack-plan.
  options: { only: { type: 'string' }, demo: { type: 'string' } },
  allowPositionals: true,
})
if (values.only !== undefined && !['demo', 'guide', 'machines', 'trouble', 'sizes'].includes(values.only))
  throw new Error(`--only takes demo, guide, machines, trouble or sizes, not ${values.only}.`)
const folder = positionals[0] ?? join(root, 'docs', 'screenshots')
const manual = ['README.md', ...globSync('docs/**/*.md', { cwd: root })].map((name) =>
  readFileSync(join(root, name), 'utf8'),
)
const inManual = new Set(manual.flatMap((text) => text.match(/(?<=screenshots\/)[\w-]+\.png/g) ?? []))
mkdirSync(folder, { recursive: true })
await ensureBuilt()
const session = await startDesktopSession('ada')
const camera = new Camera(folder, positionals[0] === undefined ? inManual : null)
const failed: string[] = []
try {
  const takeAll = values.only === undefined && values.demo === undefined
  if (takeAll || values.only === 'demo' || values.demo !== undefined)
    failed.push(...(await captureDemo(session, camera, values.demo)))
  if (takeAll || values.only === 'guide') await captureGuide(session, camera)
  if (takeAll || values.only === 'machines') await captureLab(session, camera)
  // `--only trouble` is a faster subset of `--only machines`. It captures the failures but not the setup wizard.
  if (values.only === 'trouble') await captureFailuresOnly(session, camera)
  if (values.only === 'sizes') await captureSizes(session, camera)
} finally {
  await session.close()
}
if (failed.length > 0) {
  process.stderr.write(`These screenshots failed:\n${failed.join('\n')}\n`)
  process.exitCode = 1
}
