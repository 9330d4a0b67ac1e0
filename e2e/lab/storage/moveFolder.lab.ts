// A project's mounted folder keeps its snapshots through a move and Free space.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { connectTestApp, formatOperation } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

const compose = `services:
  web: { image: registry.lab:5000/web:1.0, volumes: [./www:/site], stop_grace_period: 0s, restart: always }`

describe.skipIf(!canStartLab)('a mounted folder', { timeout: 600_000 }, () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, managers: 1 })
  }, 600_000)
  afterAll(() => lab?.down())

  const sh = async (node: string, script: string) => (await lab.exec(node, 'sh', '-ec', script)).trim()

  test('can be deployed and rolled back after a move and Free space, without the old node’s volumes', async () => {
    const project = createProjectFolder(
      'shop',
      { 'compose.yaml': compose, 'www/page': '0' },
      labTerminal(lab, [1, 2]),
    )
    const repository = new TestRepository(project.folder)
    async function succeed(command: string) {
      const { code, out, err } = await project.run(command)
      expect(code, out + err).toBe(0)
    }
    for (const page of ['1', '2']) {
      repository.commit(`Page ${page}`, { 'www/page': page })
      await succeed('up')
    }
    const source = await sh('node1', 'docker service ps shop_web -f desired-state=running --format {{.Node}}')
    const target = source === 'node1' ? 'node2' : 'node1'
    const key = readFileSync(join(lab.folder, 'node2/host_key.pub'), 'utf8').split(' ', 2).join(' ')
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [{ host: lab.address('node2'), port: 22, key }],
    )
    onTestFinished(async () => void (await app.close()))
    const actions: ActionInput[] = [
      { kind: 'service.move', service: 'shop_web', node: target },
      {
        kind: 'image.prune',
        nodes: [target],
        images: 'none',
        volumes: true,
        typedName: 'volumes',
        keepHours: 0,
      },
    ]
    for (const action of actions) {
      const operation = await app.runToEnd(action, 300_000)
      expect(operation.state, formatOperation(operation)).toBe('converged')
    }
    const listSnapshots = (node: string) => sh(node, 'docker volume ls -qf name=shop_www_files_')
    expect((await listSnapshots(target)).split('\n')).toHaveLength(2)
    expect(await sh(target, 'docker ps -aqf label=swarmdeck.helper')).toBe('')
    await sh(source, 'docker volume rm $(docker volume ls -qf name=shop_www_files_)')

    const readPage = () => sh(target, 'docker exec $(docker ps -qf name=shop_web) cat /site/page')
    await succeed('rollback')
    expect(await readPage()).toBe('1')
    repository.commit('Page 3', { 'www/page': '3' })
    await succeed('up')
    expect(await readPage()).toBe('3')
  })
})
