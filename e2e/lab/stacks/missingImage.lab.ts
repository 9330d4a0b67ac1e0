// Loses a built image in three ways on a real swarm, and follows the remedy.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const files = {
  'compose.yaml': `services:
  web:
    build: .
    restart: always
    stop_grace_period: 0s
    ports: [{ target: 80, published: 8080, mode: host }]
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }
`,
  Dockerfile: 'FROM registry.lab:5000/web:1.0\nRUN date >/www/built.txt\n',
}
const timeout = 90_000

describe.skipIf(!canStartLab)('a missing built image', () => {
  test('is reported as missing, and a deploy restores it', async () => {
    const lab = await freshLab({ hosts: 3, managers: 1 })
    onTestFinished(() => lab.down())
    const docker = async (node: string, line: string) =>
      (await lab.exec(node, 'sh', '-ec', `docker ${line}`)).trim()
    const setAvailability = (to: string, node: string) =>
      docker('node1', `node update --availability ${to} ${node}`)
    const removeImage = (node: string) =>
      docker(
        node,
        `ps -aq -f name=shop_ | xargs -r docker rm -f; docker image prune -af; docker builder prune -af`,
      )
    const project = createProjectFolder('shop', files, labTerminal(lab))
    const status = async () => (await project.run('status shop')).out
    async function deploy() {
      const { code, out, err } = await project.run('up')
      expect(code, out + err).toBe(0)
      await expect.poll(status, { timeout }).toMatch(/: healthy\n[^]*shop_web +1\/1/)
    }
    async function expectMissingAndRepair(node: string) {
      await expect.poll(status, { timeout }).toContain(`The built image is missing on ${node}`)
      const text = await status()
      expect(text).toContain('Deploy the project or app again')
      expect(text).not.toMatch(/registry is|Label |swarmdeck\.app/)
      await deploy()
    }
    for (const node of ['node1', 'node3']) await setAvailability('pause', node)
    await deploy()
    await setAvailability('active', 'node1')
    await deploy()

    // The image is pruned on one node, which keeps its label.
    await removeImage('node1')
    const hostKey = readFileSync(join(lab.folder, 'node2/host_key.pub'), 'utf8').split(' ', 2).join(' ')
    const app = await connectTestApp(
      () => lab.ssh('node1'),
      () => [{ host: lab.address('node2'), port: 22, key: hostKey }],
    )
    onTestFinished(async () => void (await app.close()))
    const drain = { kind: 'node.drain', node: 'node2', scaleUpFirst: false } as const
    const preview = JSON.stringify((await app.preview(drain)).consequences)
    expect(preview).toContain('The built image is missing on node1, so shop_web cannot start there')
    expect(preview).not.toContain('briefly')
    expect((await app.runToEnd(drain)).detail).toContain('The built image is missing on node1')
    await expectMissingAndRepair('node1')
    await setAvailability('active', 'node2')
    expect(JSON.stringify(await app.preview({ ...drain, node: 'node1' }))).not.toContain('missing')

    // The image is pruned on all nodes.
    await setAvailability('pause', 'node2')
    for (const node of ['node2', 'node3', 'node1']) await removeImage(node)
    await expectMissingAndRepair('node1')

    // The only eligible node has never had the image.
    const labels = await docker(
      'node1',
      `node inspect -f '{{range $k, $v := .Spec.Labels}} --label-rm {{$k}}{{end}}' node3`,
    )
    await docker('node1', `node update ${labels} --availability active node3`)
    await removeImage('node3')
    await setAvailability('drain', 'node1')
    await expectMissingAndRepair('node3')
  }, 900_000)
})
