// Renames a project's service with `up --prune`, on a real swarm with a real Traefik.
import { expect, onTestFinished, test, vi } from 'vitest'
import { canStartLab, freshLab } from '../freshLab.ts'
import { startAuthorities, visitDomain } from '#testing/apps/certificateAuthorities.ts'
import { hasTraefik } from '#testing/apps/traefikBinary.ts'
import { makeTraefikImage } from '#testing/apps/traefikImage.ts'
import { labInputFor } from '#testing/lab/labMachines.ts'
import { createProjectFolder, labTerminal } from '#testing/stacks/projectFolder.ts'

const toFiles = (name: string, more = '') => ({
  'compose.yaml': `services:
  ${name}:
    image: registry.lab:5000/web:1.0
    restart: always
    stop_grace_period: 0s
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role==manager] } }
    ${more}`,
})
const CRASH = 'command: ["false"]'
const PORT = 'ports: [{ target: 80, published: 8090, mode: host }]'

test.skipIf(!canStartLab || !hasTraefik)(
  'a failed rename can be repaired',
  { timeout: 900_000 },
  async () => {
    const lab = await freshLab({ hosts: 2, managers: 1 })
    onTestFinished(() => lab.down())
    const [send, node1] = [labInputFor(lab.folder), lab.address('node1')]
    await makeTraefikImage(await startAuthorities(send, lab.address('node2'), `${node1} shop.test`), send)
    const project = createProjectFolder('shop', toFiles('web', PORT), labTerminal(lab, [1, 2]))
    const run = async (code: number, line: string, files = {}) => {
      project.write(files)
      const { out, err, ...result } = await project.run(line)
      expect(result.code, out + err).toBe(code)
      return out + err
    }
    const listServices = async () =>
      (await lab.exec('node1', 'docker', 'service', 'ls', '-f', 'name=shop', '--format', '{{.Name}}')).trim()

    // The old service holds the port, so it goes first.
    await run(0, 'up')
    expect(await run(1, 'up --prune', toFiles('app', `${PORT}\n    ${CRASH}`))).toContain(
      'Already removed: web. To undo that, roll back to revision 1',
    )
    await run(0, 'rollback shop 1')
    expect(await listServices()).toBe('shop_web')
    expect(await lab.exec('node1', 'busybox', 'wget', '-qO-', 'http://127.0.0.1:8090')).toContain('1.0')

    const expectSite = () =>
      vi.waitFor(async () => expect((await visitDomain(node1, 'shop.test')).status).toBe(200), 30_000)
    await run(0, 'up --domain web:80=shop.test --email ops@lab.test', toFiles('web'))
    const rename = 'up --prune --domain app:80=shop.test'
    expect(await run(1, rename, toFiles('app', CRASH))).toContain('Not removed: web')
    await expectSite()
    expect(await run(1, 'up --prune --domain app:81=new.test', toFiles('app'))).toMatch(
      /new.test is not ready.*Not removed: web/,
    )
    await expectSite()
    await run(0, rename)
    expect(await listServices()).toBe('shop_app')
    await expectSite()
  },
)
