// Restores the host folders of a lost node, on a real swarm.
import { describe, expect, it, onTestFinished } from 'vitest'
import { openDestination } from '#testing/backups/labDestination.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { deployByCli } from '#testing/lab/labStack.ts'

const TIMEOUT_MS = 600_000
const destination = 'disk'
const web = 'image: registry.lab:5000/web:1.0, stop_grace_period: 1s'
const on = (constraint: string): string => `deploy: { placement: { constraints: [${constraint}] } }`
const stackFile = `services:
  db:
    image: registry.lab:5000/postgres:15
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: secret }
    volumes: ['/srv/pg:/var/lib/postgresql/data']
    ${on('node.hostname==node2')}
  files: { ${web}, volumes: ['media:/media', '/srv/app.conf:/app.conf:ro'], ${on('node.hostname==node2')} }
  web: { ${web}, volumes: ['/srv/web:/data'], ${on('node.role==worker')} }
  wiki: { ${web}, volumes: ['/srv/wiki:/data'], ${on('node.hostname==node2')} }
  other: { ${web}, volumes: ['/srv/wiki:/data'], ${on('node.hostname==node3')} }
volumes:
  media: { driver_opts: { type: none, o: bind, device: /srv/media } }
`
const onNode = (node: number, script: string): string =>
  labScript('exec', `node${node}`, 'sh', '-ec', script).trim()
const inTask = (node: number, service: string, script: string): string =>
  dockerOn(node, 'exec', dockerOn(node, 'ps', '-qf', `name=shop_${service}.`), 'sh', '-ec', script)
const query = (node: number, sql: string): string =>
  inTask(node, 'db', `PGPASSWORD=secret psql -wh "$(hostname)" -U shop -Atc '${sql}'`)
const readData = (node: number): string[] => [
  query(node, 'SELECT count(*), sum(id) FROM items'),
  inTask(node, 'files', 'sha256sum /media/* /app.conf'),
  inTask(node, 'web', 'sha256sum /data/*; stat -c %u:%a /data /data/*'),
]

describe.skipIf(!hasLab)('a lost node with host folders, on the lab', () => {
  it(
    'restores the folders, and overwrites no folder that another service uses',
    { timeout: 3 * TIMEOUT_MS },
    async () => {
      labScript('databases')
      onNode(
        2,
        `mkdir -p /srv/pg /srv/media /srv/web /srv/wiki; cd /srv; echo debug >app.conf; echo lost >wiki/page
      head -c 200000 /dev/urandom >media/film; head -c 100000 /dev/urandom >web/photo; chown -R 33 web; chmod 750 web`,
      )
      onNode(3, 'mkdir -p /srv/wiki; echo kept >/srv/wiki/page')
      // The service web may run on either worker, but must start on node2.
      dockerOn(1, 'node', 'update', '--availability', 'pause', 'node3')
      deployByCli('shop', { 'stack.yml': stackFile })
      const storage = await openDestination(destination)
      const lab = await labApp()
      onTestFinished(async () => {
        await lab.close()
        await storage.close()
      })
      await storage.addTo(lab)
      let original: string[] = []
      await eventually(() => {
        query(2, 'CREATE TABLE IF NOT EXISTS items AS SELECT generate_series(1, 1000) AS id')
        original = readData(2)
      }, TIMEOUT_MS)
      dockerOn(1, 'node', 'update', '--availability', 'active', 'node3')
      await eventually(() => void inTask(3, 'other', 'true'), TIMEOUT_MS)
      const backup = await lab.runToEnd(
        { kind: 'backup.create', sources: [], stack: 'shop', destination },
        TIMEOUT_MS,
      )
      expect(backup.state, formatOperation(backup)).toBe('converged')

      onNode(3, 'mkdir /srv/web')
      labScript('kill', 'node2')
      await eventually(() => void inTask(3, 'web', 'echo later >/data/note'), TIMEOUT_MS)
      const action = { kind: 'cluster.rebuild', scope: { kind: 'node', node: 'node2' } } as const
      await eventually(() => expect(lab.run(action)).rejects.toMatchObject({ code: 'data.atRisk' }))
      const restored = await lab.runToEnd({ ...action, acceptDataLoss: true }, TIMEOUT_MS)

      expect(restored.detail, formatOperation(restored)).toBe(
        'Restored 3 services, 0 volumes and 4 host paths on node3; skipped shop_wiki',
      )
      expect(readData(3)).toEqual(original)
      expect(onNode(3, 'cat /srv/wiki/page $(find /srv -name note)')).toBe('kept\nlater')
      const placement = '{{.Spec.TaskTemplate.Placement.Constraints}}'
      expect(dockerOn(1, 'service', 'inspect', '-f', placement, 'shop_web')).toBe(
        '[node.role==worker node.hostname==node3]',
      )
      await expect(lab.run(action)).rejects.toMatchObject({
        message: 'shop_wiki cannot be restored on node3.',
      })
    },
  )
})
