// Problems of a rollout that only real Docker shows.
import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { runToSuccess } from '#testing/storage/volumeMigrationFixture.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const options = { skip: !canStartLab, timeout: 900_000 }

test('a killed worker is mentioned, and a deleted build is not offered', options, async () => {
  const lab = await freshLab({ hosts: 1, managers: 1 })
  onTestFinished(() => lab.down())
  const toFiles = (version: number, onStop = 'exit') => ({
    'compose.yaml': `services:
  worker:
    build: .
    restart: always
    command: [sh, -c, 'trap "${onStop}" TERM; sleep 9999 & wait; sleep 99']
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }`,
    Dockerfile: `FROM ${IMAGE}\nENV VERSION=${version}`,
  })
  const project = createProjectFolder('shop', toFiles(1, 'true'), labTerminal(lab, [1]))
  const up = async (version: number) => {
    if (version > 1) project.write(toFiles(version))
    const { code, out, err } = await project.run('up')
    expect(code, out + err).toBe(0)
    return (out + err).includes('set stop_grace_period')
  }
  expect([await up(1), await up(2), await up(3)]).toEqual([false, true, false])

  const app = await connectTestApp(
    () => lab.ssh('node1'),
    () => [],
  )
  onTestFinished(async () => void (await app.close()))
  const readLabels = async () =>
    (await lab.exec('node1', 'docker', 'node', 'inspect', 'node1')).match(/shop_build\.\w+/g) ?? []
  expect(await readLabels()).toHaveLength(3)
  await runToSuccess(app, { kind: 'stack.remove', stack: 'shop', volumes: [] })
  const ids = await lab.exec('node1', 'docker', 'images', '-q', '--no-trunc', '127.0.0.1:47271/shop_build')
  const images = ids
    .trim()
    .split('\n')
    .map((id) => ({ id, name: id }))
  await runToSuccess(app, { kind: 'image.remove', images })
  expect(await readLabels()).toEqual([])
})

test('an update fails if a new leader lets an unhealthy task run', options, async () => {
  const lab = await freshLab({ hosts: 3, managers: 3 })
  onTestFinished(() => lab.down())
  const toFiles = (delay: number) => ({
    'compose.yaml': `services:
  web:
    image: ${IMAGE}
    command: [sh, -c, 'sleep ${delay}; touch /tmp/up; exec httpd -f']
    stop_grace_period: 0s
    healthcheck: { test: test -f /tmp/up, interval: 1s, start_period: 3m }
    deploy: { endpoint_mode: dnsrr, update_config: { order: start-first }, placement: { constraints: [node.hostname==node2] } }`,
  })
  const project = createProjectFolder('shop', toFiles(0), labTerminal(lab))
  expect((await project.run('up')).code).toBe(0)
  project.write(toFiles(45))
  const update = project.run('up')
  const readTasks = () => lab.exec('node2', 'docker', 'service', 'ps', 'shop_web')
  await expect.poll(readTasks, { timeout: 60_000 }).toContain('Starting')
  await lab.lab('kill', 'node1')
  await lab.lab('start', 'node1')
  const { code, out, err } = await update
  expect([code, out + err]).toEqual([1, expect.stringContaining('Restart web')])

  const lookUp = async () => (await project.run('exec -T web ping -c1 -W1 shop_web')).out
  await expect.poll(() => lab.exec('node2', 'docker', 'ps'), { timeout: 60_000 }).toContain('(healthy)')
  expect(await lookUp()).not.toContain('PING')
  await lab.exec('node2', 'docker', 'service', 'update', '--force', '-q', 'shop_web')
  expect(await lookUp()).toContain('PING')
})
