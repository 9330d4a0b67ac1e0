// `npm run test:all -- --windows`: runs `npm test` and `swarmdeck up` with the Windows build of Node.js, under Wine
// (e2e/lab/wine.sh). It needs root on Debian.
//   npm run test:all -- --windows up     only this part (test or up)
import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freshLab, type FreshLab } from '../../e2e/lab/freshLab.ts'
import { buildOrExit } from '../ensureBuilt.ts'
import { installMissing, labPackages } from '../lab/debianPackages.ts'
import { root } from '../nodeVersion.mjs'
import { run, stopAll } from '../processes.ts'

const WINE_ROOT = process.env['WINE_ROOT'] ?? '/var/tmp/swarmdeck-wine'
const DRIVE = join(WINE_ROOT, 'home/wine/drive_c')
const PROFILE = 'users/José García'
const FOLDER = `${PROFILE}/Mi café`
const FILES = {
  'compose.yaml': `services:
  web:
    build: .
    command: /start.sh
    environment: [GREETING]
    volumes: ["./page.txt:/www/page.txt:ro", "./greet.sh:/greet.sh:ro"]
    ports: [{ target: 80, published: 8080, mode: host }]
`,
  '.env': 'GREETING=año\n',
  'page.txt': 'one\ntwo\n',
  Dockerfile: 'FROM registry.lab:5000/web:1.0\nCOPY start.sh /\n',
  'start.sh': '#!/bin/sh\n/greet.sh >/www/index.html\nexec httpd -f -p 80 -h /www\n',
  'greet.sh': '#!/bin/sh\nprintf %s "$GREETING"\n',
}

/** Returns the output, and throws if the command fails. */
async function wine(...args: string[]): Promise<string> {
  const { code, output } = await run(join(root, 'e2e/lab/wine.sh'), args, {
    env: { ...process.env, WINE_ROOT },
    show: true,
  })
  assert.equal(code, 0, `wine.sh ${args.join(' ')} failed.`)
  return output
}

/** Deploys a project as Git for Windows checks it out, and follows the plan's advice for its scripts. */
async function testUp(lab: FreshLab): Promise<void> {
  const write = (name: string, text: string) => writeFileSync(join(DRIVE, FOLDER, name), text)
  for (const folder of [FOLDER, `${PROFILE}/.ssh`]) mkdirSync(join(DRIVE, folder), { recursive: true })
  copyFileSync(lab.key, join(DRIVE, PROFILE, '.ssh/id_ed25519'))
  for (const [name, text] of Object.entries(FILES)) write(name, text.replaceAll('\n', '\r\n'))
  const address = lab.address('node1')
  const target = ['-H', `ssh://root@${address}`, '--host-key', lab.fingerprint('node1')]
  const up = (...flags: string[]) =>
    wine('node', FOLDER, 'C:\\src\\out\\main\\cli.js', 'up', ...target, ...flags)

  assert.match(await up('--dry-run'), /greet\.sh and start\.sh have Windows line endings/)
  for (const name of ['greet.sh', 'start.sh'] as const) write(name, FILES[name])
  assert.doesNotMatch(await up(), /line endings/)

  const get = async (path: string) => (await fetch(`http://${address}:8080${path}`)).text()
  assert.equal(await get('/'), 'año')
  assert.equal(await get('/page.txt'), 'one\r\ntwo\r\n')
}

const [part] = process.argv.slice(2)
assert.ok(part === undefined || part === 'test' || part === 'up', 'The parts are test and up.')
process.on('exit', stopAll)
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(130))
await buildOrExit()
await wine('prepare', process.versions.node)
if (part !== 'up') await wine('node', 'src', 'scripts/run.mjs', 'test/test')
if (part !== 'test') {
  await installMissing(labPackages)
  const lab = await freshLab({ hosts: 1, managers: 1 })
  try {
    await testUp(lab)
  } finally {
    await lab.down()
  }
  console.log('ok   swarmdeck up')
}
