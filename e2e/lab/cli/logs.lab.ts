import { expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

test.skipIf(!canStartLab)('logs fails if Docker hangs on a truncated log', { timeout: 400_000 }, async () => {
  const lab = await freshLab({ hosts: 2, managers: 1 })
  onTestFinished(() => lab.down())
  const compose = `services:
  web:
    image: registry.lab:5000/web:1.0
    entrypoint: [sh, -c, "i=0; while [ $$((i += 1)) -lt 5000 ]; do echo line; done; sleep 1000"]
    restart: always
    deploy: { placement: { constraints: [node.hostname==node2] } }`
  const project = createProjectFolder('shop', { 'compose.yaml': compose }, labTerminal(lab, [1, 2]))
  expect(await project.run('up')).toMatchObject({ code: 0 })
  expect(await project.run('logs --tail 2')).toMatchObject({ code: 0, out: expect.stringContaining('line') })

  const file = '$(docker inspect -f {{.LogPath}} $(docker ps -qf name=shop_web))'
  await lab.exec('node2', 'sh', '-c', `truncate -s 0 ${file}`)

  expect(await project.run('logs --tail 2')).toMatchObject({
    code: 1,
    err: expect.stringContaining('truncated'),
  })
})
