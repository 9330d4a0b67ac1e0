// Plans stacks for a worker that already has a Compose project's objects, a plain volume and a web server.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { connectTestApp } from '#testing/lab/labApp.ts'
import { testStack } from '#testing/stacks/testStack.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const PROJECT = '--label com.docker.compose.project=blog'

let lab: FreshLab
const shell = (node: string, script: string) => lab.exec(node, 'sh', '-ec', script)

function toSource({ node = 'node2', key = 'data', volume = '{}', ports = '' }) {
  const text = `volumes: { ${key}: ${volume} }
services:
  web:
    image: ${IMAGE}
    volumes: ['${key}:/data']
    ports: [${ports}]
    deploy: { placement: { constraints: [node.hostname==${node}] } }`
  return { files: [{ path: 'c.yml', text }], compose: ['c.yml'] }
}

async function connect(user: 'root' | 'ops') {
  const key = readFileSync(join(lab.folder, 'node2', 'host_key.pub'), 'utf8')
    .split(' ', 2)
    .join(' ')
  const app = await connectTestApp(
    () => lab.ssh('node1', user),
    () => [{ host: lab.address('node2'), port: 22, key }],
  )
  onTestFinished(async () => void (await app.close()))
  const stack = (name: string) => testStack(app.app, app.connectionId, name)
  const plan = async (name: string, options: Parameters<typeof toSource>[0]) =>
    (await stack(name).plan(toSource(options))).findings
      .filter(({ code }) => code !== 'plan.noMesh')
      .map(({ severity, message }) => `${severity}: ${message}`)
  return { app, stack, plan }
}

describe.skipIf(!canStartLab)('a plan for a node with other workloads', () => {
  beforeAll(async () => {
    lab = await freshLab({ hosts: 2, system: 'server' })
    await shell('node1', `ufw disable; docker swarm init --advertise-addr ${lab.address('node1')}`)
    const token = (await shell('node1', 'docker swarm join-token -q worker')).trim()
    await shell(
      'node2',
      `ufw disable; docker swarm join --token ${token} ${lab.address('node1')}
      docker network create ${PROJECT} blog_default
      docker volume create ${PROJECT} --label com.docker.compose.volume=data blog_data
      docker volume create kuma
      docker run -d --name blog-web-1 ${PROJECT} --label com.docker.compose.oneoff=False \
        --network blog_default -p 8080:80 -v blog_data:/data ${IMAGE}
      docker exec blog-web-1 sh -c 'echo kept >/data/row'
      docker run -d --name edge --network host ${IMAGE}
      docker cp -L edge:/bin/busybox /usr/local/bin/httpd
      systemd-run --unit httpd /usr/local/bin/httpd -f -p 8443`,
    )
  }, 300_000)
  afterAll(() => lab.down())

  it.each(['root', 'ops'] as const)('finds the bridge and each port’s owner as %s', async (user) => {
    const { plan } = await connect(user)
    expect(await plan('blog', { ports: '"80:80", "8080:80", "8443:80", "9000:80"' })).toEqual(
      [
        'error: A local network named blog_default already exists on node2.',
        '80/tcp on node2 is taken by the container edge:',
        '8443/tcp on node2 is taken by the program httpd:',
        '8080/tcp on node2 is taken by the container blog-web-1 of the Compose project blog:',
      ].map((text): unknown => expect.stringContaining(text)),
    )
  })

  it('finds existing data, and uses it if the hint is followed', async () => {
    const { stack, plan } = await connect('root')
    expect(await plan('kuma', { key: 'kuma' })).toEqual([expect.stringContaining('kuma exists on node2')])
    expect(await plan('site', {})).toEqual([
      'warning: The volume site_data will start empty. The Compose project blog has blog_data on node2.',
    ])
    await shell('node2', 'docker rm -f blog-web-1')
    const volume = '{ external: true, name: blog_data }'
    expect(await plan('site', { volume, node: 'node1' })).toEqual([
      expect.stringContaining('without the existing data'),
    ])
    expect(await plan('site', { volume })).toEqual([])
    await stack('site').deploy(toSource({ volume }))
    await eventually(async () =>
      expect(await shell('node2', 'docker exec $(docker ps -qf name=site_web) cat /data/row')).toContain(
        'kept',
      ),
    )
  })

  it('refuses to stop a service for a missing file or label, until it exists', async () => {
    const { app } = await connect('root')
    await shell(
      'node1',
      `docker service create -q --name docs --stop-grace-period 1s --constraint node.hostname==node2 ${IMAGE}`,
    )
    const mounts = [{ type: 'bind', source: '/srv/docs.conf', target: '/docs.conf', readOnly: true } as const]
    for (const [change, message, node, remedy] of [
      [
        { field: 'mounts', to: mounts },
        'does not exist on node2',
        'node2',
        'mkdir -p /srv; touch /srv/docs.conf',
      ],
      [
        { field: 'constraints', to: ['node.labels.docs==1'] as string[] },
        'No node can run docs',
        'node1',
        'docker node update --label-add docs=1 node2',
      ],
    ] as const) {
      const edit = () => app.runToEnd({ kind: 'service.edit', service: 'docs', changes: [change] })
      await expect(edit()).rejects.toThrow(message)
      await shell(node, remedy)
      expect(await edit()).toMatchObject({ state: 'converged' })
    }
  })
})
