// `npm run test:all`: everything that `npm test` leaves out for time, in parts named as the program's own places.
//   npm run test:all -- storage nodes         only these parts
//   npm run test:all -- --list                their names
//   npm run test:all -- nodes --grep "drain"  only tests whose name has this in it
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { root } from './nodeVersion.mjs'
import { run as runProgram } from './processes.ts'
import { none } from './reports.ts'
import { testParts } from './testParts.ts'
import { TestRun } from './testRun.ts'
import { type Outcome, playwright, vitest } from './testRunners.ts'

/** Parts that run as separate scripts, because they need other engines than the lab's (20.10), a package or another kernel. */
const programs = {
  engines: ['testEngines', '26.1', '28.5'],
  package: ['testPackage'],
  vm: ['testVm'],
} as const
const parts = testParts()
const names = [...parts.map(({ name }) => name), ...Object.keys(programs)].sort()

const { values, positionals: asked } = parseArgs({
  options: { grep: { type: 'string', short: 'g' }, list: { type: 'boolean', default: false } },
  allowPositionals: true,
})
if (values.list) {
  process.stdout.write(`${names.join('\n')}\n`)
  process.exit(0)
}
const unknown = asked.filter((each) => !names.includes(each))
if (unknown.length > 0) {
  process.stderr.write(`There is no part ${unknown.join(', ')}. The parts are ${names.join(', ')}.\n`)
  process.exit(2)
}

const hasTraefik = Boolean(process.env['TRAEFIK_PATH'])
const isChosen = (name: string): boolean =>
  (asked.length === 0 || asked.includes(name)) && (name !== 'traefik' || hasTraefik)
const { grep } = values
const lab = parts.filter(({ name }) => isChosen(name)).flatMap((part) => part.lab)
const specs = parts.filter(({ name }) => isChosen(name)).flatMap((part) => part.specs)

const run = new TestRun()
await run.prepare({ debootstrap: true })
if (!hasTraefik && (asked.length === 0 || asked.includes('traefik')))
  await run.part('traefik', () =>
    Promise.resolve(run.skipped('traefik', 'TRAEFIK_PATH names no program (Traefik 3 for Linux)')),
  )
// Some tests add hosts of other systems: without Docker, or with a newer Engine. Their bases are made once, then kept.
const texts = [...lab, ...specs].map((file) => readFileSync(join(root, file), 'utf8'))
await run.makeBases(['bare', 'sid'].filter((suite) => texts.some((text) => text.includes(`'${suite}'`))))
// Each kind on a lab of its own: they mostly wait for the swarm.
await Promise.all([onLab(), onScreen()])
for (const [name, program] of Object.entries(programs)) {
  if (isChosen(name) && grep === undefined) await run.part(name, () => runScript(program))
}
run.end()

async function onLab(): Promise<void> {
  if (lab.length === 0) return
  const env = await run.lab()
  await run.part('lab', () =>
    vitest('lab', ['lab', 'machines', 'badDays', 'slow'], { env, files: lab, grep }),
  )
}

async function onScreen(): Promise<void> {
  if (specs.length === 0) return
  const unbuilt = await run.build()
  if (unbuilt !== null) return await run.part('build', () => Promise.resolve(unbuilt))
  const hosts = await run.specHosts()
  const env = await run.lab()
  await run.part('e2e', () => playwright('e2e', hosts, { env, files: specs, grep, show: true }))
}

/** Its last line has the same form as that of this program. */
async function runScript(program: readonly string[]): Promise<Outcome> {
  const { code, output } = await runProgram(process.execPath, ['scripts/run.mjs', ...program], {
    cwd: root,
    show: true,
  })
  const [, passed, failed, skipped = 0] =
    /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/m.exec(output.trimEnd().split('\n').at(-1) ?? '') ?? []
  if (passed === undefined) return { counts: { ...none, failed: 1 }, output: '' }
  const counts = { passed: Number(passed), failed: Number(failed), skipped: Number(skipped) }
  return { counts: code !== 0 && counts.failed === 0 ? { ...counts, failed: 1 } : counts, output: '' }
}
