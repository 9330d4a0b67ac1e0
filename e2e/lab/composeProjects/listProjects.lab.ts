// Tests Compose projects on a host that is not in a swarm. The host runs Compose v2, and the Docker CLI
// verifies the results.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { freshFolder, startLabInstance, removeFolder, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { eventually } from '#testing/lab/eventually.ts'

const source = (
  yaml: string,
  extraFiles: Readonly<Record<string, string>> = {},
  env: Record<string, string> = {},
) => ({
  files: Object.entries({ 'compose.yaml': yaml, ...extraFiles }).map(([path, text]) => ({
    path,
    text,
    encoding: 'utf8' as const,
  })),
  compose: ['compose.yaml'],
  env,
  profiles: [],
})
const image = 'registry.lab:5000/web:1.0'
const web = `
services:
  web:
    image: ${image}
    stop_grace_period: 1s
    environment: { GREETING: "\${GREETING-}" }
    volumes: [ "./page.txt:/page.txt:ro" ]
`

describe.skipIf(!canStartLab)('a Compose project, on the lab', () => {
  const data = freshFolder()
  const folder = '/root/.local/share/swarmdeck/projects'
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connectionId = ''
  const sh = async (script: string): Promise<string> => (await lab.exec('node2', 'sh', '-c', script)).trim()
  const standalone = () => swarmdeck.app.handlers.standalone
  const hold = async (input: ReturnType<typeof source>) =>
    (await standalone().hold({ source: input }, swarmdeck.context)).id
  const up = async (project: string, input: ReturnType<typeof source>) =>
    swarmdeck.runToEnd(connectionId, { kind: 'compose.up', project, held: await hold(input) })
  const down = (project: string) => swarmdeck.runToEnd(connectionId, { kind: 'compose.down', project })
  const projects = () => standalone().projects({ connectionId }, swarmdeck.context)

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, more: { node2: 'sid' } })
    swarmdeck = await startLabInstance(lab, data)
    connectionId = await swarmdeck.connect('node2')
  })
  // Remove all projects, or the next test would list the projects that a failed test left behind.
  afterEach(() => sh('docker compose ls -aq | xargs -r -I{} docker compose -p {} down -t 1 || true'))
  afterAll(async () => {
    await swarmdeck?.close()
    await lab?.down()
    removeFolder(data)
  })

  it('uses the host’s Compose and reports its version', async () => {
    expect(await standalone().compose({ connectionId }, swarmdeck.context)).toEqual({
      command: 'docker compose',
      version: expect.stringMatching(/^\d+\.\d+/),
    })
  })

  it('starts with its files and variables, logs the Compose output, and stops', async () => {
    const done = await up('shop', source(web, { 'page.txt': 'hello' }, { GREETING: "it's $HOME" }))
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(formatOperation(done)).toMatch(/Container shop-web-1\s+Started/)
    expect(await sh('docker exec shop-web-1 cat /page.txt')).toBe('hello')
    expect(await sh("docker inspect -f '{{.Config.Env}}' shop-web-1")).toContain("GREETING=it's $HOME")
    expect(await sh(`stat -c %a ${folder}/shop`)).toBe('700')
    expect(await projects()).toMatchObject([
      {
        name: 'shop',
        running: 1,
        folder: `${folder}/shop`,
        containers: [{ service: 'web', state: 'running' }],
      },
    ])
    const ended = await down('shop')
    expect(ended.state, formatOperation(ended)).toBe('converged')
    expect(await projects()).toEqual([])
    expect(await sh('docker ps -aq')).toBe('')
  })

  it('has files that non-root containers can read and execute', async () => {
    const script = '#!/bin/sh\ncat /conf/motd\nexec sleep 9999\n'
    const yaml = `services:\n  job:\n    image: ${image}\n    user: "1000:1000"\n    stop_grace_period: 1s\n    entrypoint: /run.sh\n    volumes: ["./run.sh:/run.sh:ro", "./conf:/conf:ro"]\n`
    const done = await up('plain', source(yaml, { 'run.sh': script, 'conf/motd': 'read as 1000\n' }))
    expect(done.state, formatOperation(done)).toBe('converged')
    await eventually(async () => expect(await sh('docker logs plain-job-1')).toBe('read as 1000'))
    expect((await down('plain')).state).toBe('converged')
  })

  it('keeps files that containers wrote, and deletes files that left the project', async () => {
    await up('kept', source(web, { 'page.txt': '1', 'old/a.txt': 'x', 'data/rows': 'none' }))
    await sh(`cd ${folder}/kept; echo data > written; echo some > data/rows`)
    const again = await up('kept', source(web, { 'page.txt': '2', 'data/rows': 'none' }))
    expect(again.state, formatOperation(again)).toBe('converged')
    expect(formatOperation(again)).toContain('data/rows')
    expect(await sh(`cd ${folder}/kept; cat page.txt written data/rows; ls old`)).toBe('2data\nsome')
    expect((await down('kept')).state).toBe('converged')
  })

  it('is listed and can be stopped if it was started outside Swarmdeck, and warns before an update', async () => {
    const yaml = `services:\n  web:\n    image: ${image}\n    stop_grace_period: 1s\n`
    await sh(`mkdir -p /srv/theirs && printf '${yaml.replaceAll('\n', '\\n')}' > /srv/theirs/compose.yaml`)
    await sh('cd /srv/theirs && docker compose up -d 2>&1')
    expect(await projects()).toMatchObject([{ name: 'theirs', folder: '/srv/theirs', running: 1 }])
    const held = await hold(source(yaml))
    const action = { kind: 'compose.up', project: 'theirs', held } as const
    const { title, consequences } = await swarmdeck.preview(connectionId, action)
    expect(title).toBe('Update theirs?')
    expect(consequences.map(({ text }) => text)).toContainEqual(expect.stringContaining('/srv/theirs'))
    const ended = await down('theirs')
    expect(ended.state, formatOperation(ended)).toBe('converged')
    expect(await sh('docker ps -aq; docker network ls -q --filter name=theirs; ls /srv/theirs')).toBe(
      'compose.yaml',
    )
  })

  it('reports the last Compose message if it fails', async () => {
    const done = await up('broken', source('services:\n  web:\n    image: registry.lab:5000/nothing:0\n'))
    expect(done.state).toBe('failed')
    expect(done.error).toMatchObject({
      code: 'host.commandFailed',
      message: expect.stringMatching(/docker compose up failed: .*nothing/),
    })
  })

  it('kills Compose on the host if the operation is stopped', async () => {
    const slow = `services:\n  slow:\n    image: ${image}\n    healthcheck: { test: "exit 1", interval: 1s, retries: 500, start_period: 500s }\n  after:\n    image: ${image}\n    depends_on: { slow: { condition: service_healthy } }\n`
    const held = await hold(source(slow))
    const started = await swarmdeck.run(connectionId, { kind: 'compose.up', project: 'slow', held })
    await swarmdeck.until(started, (now) => formatOperation(now).includes('Waiting'))
    expect((await swarmdeck.stop(started)).state).toBe('stopped')
    await eventually(async () => {
      expect(await sh('ps ax -o args | grep "[c]ompose -p slow" || true')).toBe('')
    })
  })

  it('reports a missing project and a missing Compose', async () => {
    await expect(down('nobody')).rejects.toMatchObject({ code: 'engine.notFound' })
    const paths = '/usr/libexec/docker/cli-plugins/docker-compose /usr/bin/docker-compose'
    await sh(`for f in ${paths}; do [ ! -e $f ] || mv $f $f.away; done`)
    await expect(standalone().compose({ connectionId }, swarmdeck.context)).rejects.toMatchObject({
      code: 'standalone.noCompose',
    })
  })
})
