// Converts a project on its server, and then deploys new code from a clone with `swarmdeck up --adopt`.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { requestFromNodes, webFiles, webService, writeNotesFiles } from '#testing/compose/notesProject.ts'
import { ProjectServer } from '#testing/compose/projectServer.ts'
import { connectTestApp, formatOperation } from '#testing/lab/labApp.ts'
import { importNginx, pipeToLab } from '#testing/lab/substituteImages.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const service = webService.replace(/ports: .*/, 'ports: ["127.0.0.1:8090:80", "8091:80"]')

test.skipIf(!canStartLab)('a converted stack keeps its folders, relay, host port and alias', async () => {
  const lab = await freshLab({ hosts: 2, managers: 1 })
  onTestFinished(() => lab.down())
  await lab.lab('sqlite')
  importNginx(pipeToLab(lab, 'node1'))
  const sh = async (script: string) => (await lab.exec('node1', 'sh', '-ec', script)).trim()
  const request = (path: string) => requestFromNodes([lab.address('node1')], 8091, path)
  const project = createProjectFolder('home', {}, labTerminal(lab, [1, 2]))
  writeNotesFiles(project.folder, { ...webFiles, 'compose.yaml': `services:\n  ${service}\n` })
  const archive = execFileSync('tar', ['-cz', '-C', project.folder, '.']).toString('base64')
  await sh(`mkdir /opt/home; cd /opt/home; echo ${archive} | base64 -d | tar -xz; docker compose up -d 2>&1`)
  await expect.poll(() => request('cgi-bin/notes?one')).toContain('one')

  const key = readFileSync(join(lab.folder, 'node1/host_key.pub'), 'utf8').split(' ', 2).join(' ')
  const app = await connectTestApp(
    () => lab.ssh('node1'),
    () => [{ host: lab.address('node1'), port: 22, key }],
  )
  onTestFinished(async () => void (await app.close()))
  const target = {
    addresses: ['node1'],
    clientAddress: '',
    run: (node: string, command: readonly string[]) => lab.exec(node, ...command),
  }
  const server = new ProjectServer(app, target, 150_000)
  const converted = await server.deploy(await server.plan({ name: 'home', files: {}, probes: [] }))
  expect(converted.state, formatOperation(converted)).toBe('converged')
  const listRelayTasks = () => sh('docker service ps -q home_port-relay home_port-relay-host')
  const relayTasks = await listRelayTasks()

  async function up(flags: string, code: string) {
    project.write({ 'src/version.txt': code })
    const result = await project.run(`up ${flags}`.trim())
    expect(result.code, result.out + result.err).toBe(0)
    return result.out + result.err
  }
  // The server's own copy of the code is still mounted, until the user follows the warning.
  expect(await up('--adopt', 'code 1')).toContain('new builds do not change /app/src')
  await up('--choose services.web.volumes./app/src=out --yes', 'code 2')
  expect(await up('', 'code 3')).not.toContain('new builds do not change')

  expect(await request('version.txt')).toBe('code 3')
  expect(await request('cgi-bin/notes?two')).toBe('hello\none two\none two')
  expect(await sh('ls /opt/home/pictures')).toBe('one\ntwo')
  await expect.poll(() => sh('busybox wget -qO- 127.0.0.1:8090/version.txt')).toBe('code 3')
  expect(await listRelayTasks()).toBe(relayTasks)
  expect(await sh('docker exec $(docker ps -qf name=home_web) wget -qO- home-web-1/version.txt')).toBe(
    'code 3',
  )
})
