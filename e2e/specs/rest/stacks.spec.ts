// REST on stacks: what a script deploys ends in the same state as `docker stack deploy` of the same file.
import { expect, test } from '../../fixtures/swarmdeck.ts'
import type { Docker } from '../../fixtures/docker.ts'

const compose = `
version: "3.8"
x-common: &common
  networks: [front]
  deploy: { replicas: 1 }
services:
  web:
    <<: *common
    image: registry.lab:5000/web:\${TAG:-1.0}
    environment:
      - MODE=calm
      - PRICE=5$$
    env_file: web.env
    ports: ["18080:80/udp"]
    secrets: [key]
    configs: [{ source: motd, target: /etc/motd, mode: 0440 }]
    volumes: [data:/data:ro]
    healthcheck: { test: ls /, interval: 2s, retries: 2 }
    stop_grace_period: 1s
    deploy:
      replicas: 2
      labels: { tier: front }
      update_config: { parallelism: 1, delay: 1s, order: start-first }
      resources: { limits: { cpus: "0.5", memory: 32M } }
      placement: { constraints: [node.platform.os == linux] }
  talk:
    <<: *common
    image: registry.lab:5000/chatty:1.0
    command: sh -c "sleep 100000"
    stop_grace_period: 1s
networks:
  front: { driver: overlay, attachable: true }
volumes:
  data: {}
secrets:
  key: { file: ./key.txt }
configs:
  motd: { file: ./motd.txt }
`
const files = { 'web.env': 'FROM_FILE=yes\n', 'key.txt': 'hush', 'motd.txt': 'hello\n' }
const services = ['rest_talk', 'rest_web']

/** The specs of the stack's services with names for the ids that differ from one deploy to the next. */
async function specsOf(docker: Docker): Promise<unknown[]> {
  const specs: unknown[] = []
  for (const service of services) specs.push((await docker.inspect('service', service)).Spec)
  const network = (await docker.inspect('network', 'rest_front')).Id
  const text = JSON.stringify(specs).replaceAll(String(network), 'rest_front')
  const same: unknown = JSON.parse(text.replaceAll(/"(SecretID|ConfigID)":"[a-z0-9]+"/g, '"$1":"…"'))
  return Array.isArray(same) ? same : []
}

test.describe('REST stacks', { tag: '@browser' }, () => {
  test.beforeEach(({ manager }) => void manager)

  test('are deployed as docker stack deploy deploys the same file, and removed', async ({
    rest,
    docker,
    lab,
  }) => {
    test.setTimeout(300_000)
    const wish = { name: 'rest', compose, files, env: { TAG: '2.0' } }
    const dry = await rest.post('/api/swarm/deploy-stack', { ...wish, dryRun: true })
    expect(dry.data).toMatchObject({ stack: 'rest', blocked: false })
    expect(JSON.stringify(dry.data)).not.toContain('hush')
    expect(await docker('node1', 'service', 'ls', '-q')).toBe('')

    const deployed = await rest.post('/api/swarm/deploy-stack', { ...wish, wait: 100 })
    expect(deployed.status).toBe(200)
    expect(deployed.data).toMatchObject({ state: 'converged', target: { kind: 'stack', name: 'rest' } })
    const ours = await specsOf(docker)
    expect((await rest.get('/api/swarm/stacks')).data).toMatchObject([{ name: 'rest', services: 2 }])
    expect((await rest.delete('/api/swarm/stacks/rest')).data).toMatchObject({ state: 'converged' })
    expect(await docker('node1', 'network', 'ls', '-q', '--filter', 'name=rest_')).toBe('')
    expect((await rest.get('/api/swarm/stacks/rest')).status).toBe(404)

    for (const [path, text] of Object.entries({ ...files, 'docker-compose.yml': compose })) {
      const encoded = Buffer.from(text).toString('base64')
      await lab.exec(
        'node1',
        'sh',
        '-c',
        `mkdir -p /tmp/rest && echo ${encoded} | base64 -d > /tmp/rest/${path}`,
      )
    }
    await lab.exec(
      'node1',
      'sh',
      '-c',
      'cd /tmp/rest && TAG=2.0 docker stack deploy -c docker-compose.yml rest',
    )
    expect(ours).toEqual(await specsOf(docker))

    const again = await rest.post('/api/swarm/deploy-stack', { ...wish, dryRun: true })
    const items: { name: string; verb: string; fields: unknown[] }[] = again.data.items
    expect(items.map(({ name, verb, fields }) => [name, verb, fields])).toEqual(
      items.map(({ name }) => [name, 'leave', []]),
    )
  })

  test('answer whether they run: well, rolled back, paused or failed', async ({ rest }) => {
    test.setTimeout(300_000)
    const deploy = (name: string, image: string, onFailure: string) =>
      rest.post('/api/swarm/deploy-stack', {
        name,
        compose: `
services:
  web:
    image: registry.lab:5000/${image}
    stop_grace_period: 1s
    deploy: { update_config: { failure_action: ${onFailure}, monitor: 5s }, rollback_config: { monitor: 1s } }
`,
        wait: 45,
      })
    expect(await deploy('rest', 'web:1.0', 'pause')).toMatchObject({
      status: 200,
      data: { state: 'converged' },
    })
    for (const [name, onFailure, state] of [
      ['rest', 'rollback', 'rolledBack'],
      ['rest', 'pause', 'paused'],
      ['rest2', 'pause', 'failed'],
    ] as const) {
      const answer = await deploy(name, 'crash:1.0', onFailure)
      expect(answer, onFailure).toMatchObject({ status: 502, code: 'operation.failed', data: { state } })
      expect(answer.error).toContain('exits with code 3')
    }
  })

  test('are refused with their problems, and change nothing then', async ({ rest, docker }) => {
    const bad = await rest.post('/api/swarm/deploy-stack', {
      name: 'rest',
      compose: 'services:\n  web:\n    imagee: x\n',
    })
    expect(bad).toMatchObject({ status: 400, code: 'compose.invalid' })
    const taken = await rest.post('/api/swarm/deploy-stack', {
      name: 'rest',
      compose:
        'version: "3.8"\nservices:\n  web:\n    image: registry.lab:5000/web:1.0\n    networks: [nowhere]\nnetworks:\n  nowhere: { external: true }\n',
    })
    expect(taken).toMatchObject({ status: 409, code: 'stack.blocked' })
    expect((await rest.post('/api/swarm/deploy-stack', { compose })).status).toBe(400)
    expect(await docker('node1', 'service', 'ls', '-q')).toBe('')
  })
})
