// Checks Docker's list of changed files with both image stores, and follows the printed commands.
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../../../../e2e/lab/freshLab.ts'
import { createProjectFolder, labTerminal } from '../../../testing/stacks/projectFolder.ts'

const DOCKERFILE = `FROM registry.lab:5000/web:1.0
WORKDIR /app
COPY . .
RUN touch -d '2020-01-01 00:00' seed.db
`
const compose = (node: string, mounts: string, version: number) => `services:
  web:
    build: .
    command: sleep 100000
    environment: { VERSION: '${version}' }
    stop_grace_period: 0s
    configs: [{ source: geo, target: /app/geo/cities.db }]
    volumes: [${mounts}]
    deploy:
      endpoint_mode: dnsrr
      update_config: { monitor: 1s }
      placement: { constraints: [node.hostname==${node}] }
configs: { geo: { file: ./main.py } }
volumes: { instance: {} }
`

describe.skipIf(!canStartLab)('files in a project’s container', () => {
  let lab: FreshLab
  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, more: { node2: 'sid-overlay2' }, managers: 1 })
  }, 600_000)
  afterAll(() => lab?.down())

  test.for(['node1', 'node2'])('reach their new volume on %s', { timeout: 300_000 }, async (node) => {
    const files = { Dockerfile: DOCKERFILE, 'main.py': 'code', 'src/a.py': 'code', 'seed.db': 'seed' }
    const project = createProjectFolder(node, files, labTerminal(lab, [1, 2]))
    const shell = async (script: string) => (await lab.exec(node, 'sh', '-ec', `cd /tmp; ${script}`)).trim()
    const inTask = (script: string) =>
      shell(`docker exec $(docker ps -qf name=${node}_web) sh -ec '${script}'`)
    async function up(mounts: string, version: number, flags = '') {
      project.write({ 'compose.yaml': compose(node, mounts, version) })
      const { code, out, err } = await project.run(`up${flags}`)
      return { code, text: out + err }
    }
    const code = './src:/app/src'
    const quiet = { code: 0, text: expect.not.stringMatching(/Warning|at risk/) }
    expect(await up(code, 1)).toEqual(quiet)

    await inTask('mkdir -p src/__pycache__ src/empty; echo 1 >src/__pycache__/a.pyc; chown -R 7 src seed.db')
    expect(await up(code, 2)).toEqual(quiet)

    await inTask('echo row >src/app.db')
    expect(await up(code, 3)).toEqual({
      code: 1,
      text: expect.stringMatching(/at risk.*\/app\/src\/app\.db/),
    })

    await inTask(
      'rm src/app.db; mkdir -p instance/up; cd instance; echo row >a.db; echo photo >"up/a b"; chown -R 7:8 .',
    )
    const mounts = `${code}, instance:/app/instance`
    const refused = await up(mounts, 3)
    expect(refused).toEqual({ code: 1, text: expect.stringContaining('would delete the files') })

    for (const command of new Set(refused.text.match(/(?<=^ *)(?:docker |c=).*/gm))) await shell(command)
    expect(await up(mounts, 3, ' --yes')).toMatchObject({ code: 0 })
    expect(await up(mounts, 4)).toEqual(quiet)
    expect(await inTask('cd instance; echo $VERSION $(cat a.db "up/a b"; stat -c %u:%g . a.db)')).toBe(
      '4 row photo 7:8 7:8',
    )
  })
})
