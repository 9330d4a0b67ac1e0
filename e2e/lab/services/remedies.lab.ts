// Causes common troubles on a real swarm, runs the action that each finding offers, and checks that the trouble ends.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { Action } from '#shared/actions/index.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { clientOf } from '#testing/storage/volumeMigrationFixture.ts'

const REGISTRY = 'registry.lab:5000'
const WEB = `${REGISTRY}/web:1.0`
const ON_NODE1 = '--constraint node.hostname==node1'
const ON_NODE2 = '--constraint node.hostname==node2'
/** The registry accepts only bcrypt. */
const PASSWORD_HASHES = {
  old: '$2b$04$abcdefghijklmnopqrstuu3C6u2sQjFttrT16nmXgxlk/de0mfCmu',
  new: '$2b$04$abcdefghijklmnopqrstuusf96eeUQLgQWR72RBesvIE8CjOJNM9O',
}
const WAIT = { timeout: 120_000, interval: 500 }

let lab: FreshLab
let home: string
let instance: LabInstance
let connectionId: string

const sh = async (script: string, node = 'node1') => (await lab.exec(node, 'sh', '-ec', script)).trim()
const create = (name: string, args: string) =>
  sh(
    `docker service create -d --name ${name} --stop-grace-period 1s --restart-delay 2s --update-monitor 2s ${args}`,
  )
const update = (name: string, args: string) => sh(`docker service update -d ${args} ${name}`)
const waitForTask = (name: string, state: string) =>
  eventually(async () =>
    expect(
      await sh(`docker service ps --no-trunc --format '{{.CurrentState}} {{.Error}}' ${name}`),
    ).toContain(state),
  )

async function start(name: string, args: string): Promise<void> {
  await create(name, args)
  await waitForTask(name, 'Running')
}

async function blockUpdate(name: string, port: number): Promise<void> {
  await start(
    name,
    `${ON_NODE1} --stop-grace-period 5s --update-order start-first -p mode=host,published=${port},target=80 ${WEB}`,
  )
  await update(name, `--image ${REGISTRY}/web:2.0`)
  await waitForTask(name, 'port already in use')
}

/** Changes the password at the registry and in this computer's Docker configuration. */
function setPassword(password: keyof typeof PASSWORD_HASHES): void {
  writeFileSync(join(lab.folder, 'htpasswd'), `ci:${PASSWORD_HASHES[password]}\n`)
  mkdirSync(join(home, '.docker'), { recursive: true })
  writeFileSync(
    join(home, '.docker/config.json'),
    JSON.stringify({ auths: { [REGISTRY]: { auth: btoa(`ci:${password}`) } } }),
  )
}

/** Shrinks node2's Docker disk to its used space plus this amount. */
const leaveFree = (mib: number) =>
  sh(
    `mount -o remount,size=$(($(df -m --output=used /var/lib/docker | tail -1) + ${mib}))m /var/lib/docker`,
    'node2',
  )

interface Trouble {
  readonly title: string
  /** The name of the service. */
  readonly name: string
  readonly cause: (name: string) => Promise<unknown>
  readonly kind: HealthReason['kind']
  readonly because: RegExp
  readonly offers: Action['kind']
  /** Set if the trouble affects a node or the registry, and so other services. */
  readonly runsAlone?: true
}

const troubles: readonly Trouble[] = [
  {
    title: 'an image for another processor',
    name: 'thumbs',
    cause: async (name) => {
      await start(name, WEB)
      const image = `${REGISTRY}/thumbs:2`
      await sh(`tar -c /etc/hostname | docker import --platform linux/s390x - ${image}; docker push ${image}`)
      await update(name, `--image ${image}`)
    },
    kind: 'serviceDown',
    because: /built for linux\/s390x, but the nodes are linux\/(amd|arm)64/,
    offers: 'service.rollback',
  },
  {
    title: 'a stuck start-first update',
    name: 'gate',
    cause: (name) => blockUpdate(name, 8801),
    kind: 'updatePaused',
    because: /start-first.*node1 already uses port 8801/,
    offers: 'service.edit',
  },
  {
    title: 'a pending task that the scheduler has dropped',
    name: 'dropped',
    cause: async (name) => {
      await blockUpdate(name, 8802)
      // The scheduler drops the task if it runs after the spec has changed, and before the port is free.
      await update(name, '--update-order stop-first')
      await sh('for round in $(seq 10); do docker node update --label-add round=$round node1; done')
    },
    kind: 'serviceDown',
    because: /node1 can run the pending task now/,
    offers: 'service.restart',
  },
  {
    title: 'a network without free addresses',
    name: 'crowd',
    cause: async (name) => {
      await sh('docker network create -d overlay --subnet 10.61.0.0/29 small')
      await start(name, `--network small ${ON_NODE1} ${WEB}`)
      const preview = async (replicas: number) =>
        JSON.stringify(
          await instance.preview(connectionId, { kind: 'service.scale', service: name, replicas }),
        )
      await eventually(async () => expect(await preview(4)).toContain('10.61.0.0/29'))
      expect(await preview(3)).not.toContain('10.61.0.0/29')
      await update(name, '--replicas 4')
    },
    kind: 'serviceDegraded',
    because: /small \(10.61.0.0\/29\) has 5 addresses.* need 6/,
    offers: 'service.scale',
  },
  {
    title: 'used-up restart attempts',
    name: 'tired',
    cause: async (name) => {
      await sh('mkdir /srv/tired')
      const mount = '--mount type=bind,src=/srv/tired,dst=/data,ro'
      await create(
        name,
        `${ON_NODE1} ${mount} --restart-max-attempts 1 ${WEB} sh -c 'cat /data/ready && sleep 9999'`,
      )
      await eventually(async () => expect(await sh(`docker service ps ${name} | grep -c Failed`)).toBe('2'))
      await sh('touch /srv/tired/ready')
    },
    kind: 'serviceDown',
    because: /gave up after 1 restart attempt/,
    offers: 'service.restart',
  },
  {
    title: 'a paused update',
    name: 'paused',
    cause: async (name) => {
      await start(name, `--replicas 2 ${WEB}`)
      await update(name, '--entrypoint /missing --update-monitor 30s')
    },
    kind: 'updatePaused',
    because: /“\/missing” was not found/,
    offers: 'service.rollback',
  },
  {
    title: 'a reservation that no node can meet',
    name: 'greedy',
    cause: (name) => create(name, `--reserve-memory 9000G ${WEB}`),
    kind: 'serviceDown',
    because: /enough free resources/,
    offers: 'service.edit',
  },
  {
    title: 'more replicas than nodes with a free port',
    name: 'ports',
    cause: async (name) => {
      await start(name, `${ON_NODE1} -p mode=host,published=8803,target=80 ${WEB}`)
      await update(name, '--replicas 2')
    },
    kind: 'serviceDegraded',
    because: /port 8803/,
    offers: 'service.scale',
  },
  {
    title: 'a memory limit that is too low',
    name: 'hungry',
    cause: (name) =>
      create(
        name,
        `${ON_NODE1} --limit-memory 32M --restart-delay 20s ${WEB} sh -c 'sleep 3; busybox dd if=/dev/zero of=/dev/null bs=40M count=1 && sleep 9999'`,
      ),
    kind: 'outOfMemory',
    because: /memory limit was reached/,
    offers: 'service.edit',
  },
  {
    title: 'a missing node label',
    name: 'labeled',
    cause: (name) => create(name, `--constraint node.labels.disk==ssd ${ON_NODE2} ${WEB}`),
    kind: 'serviceDown',
    because: /node.labels.disk==ssd/,
    offers: 'node.labels',
  },
  {
    title: 'a drained node',
    name: 'pinned',
    runsAlone: true,
    cause: async (name) => {
      await sh('docker node update --availability drain node2')
      await create(name, `${ON_NODE2} ${WEB}`)
    },
    kind: 'serviceDown',
    because: /drained/,
    offers: 'node.availability',
  },
  {
    title: 'a log that fills the disk',
    name: 'noisy',
    runsAlone: true,
    cause: async (name) => {
      await start(name, `${ON_NODE2} ${WEB}`)
      await leaveFree(30)
      const print = 'busybox yes $(seq 1000) | head -c 32000000 >/proc/1/fd/1'
      await sh(`docker exec -d $(docker ps -qf name=${name}) sh -c '${print}'`, 'node2')
      await eventually(async () => expect(await sh('df /var/lib/docker', 'node2')).toContain('100%'))
    },
    kind: 'diskFull',
    because: /container logs .*noisy\.1/,
    offers: 'service.edit',
  },
  {
    title: 'an old build that fills the disk',
    name: 'quiet',
    runsAlone: true,
    cause: async (name) => {
      await leaveFree(300)
      await start(name, `${ON_NODE2} ${WEB}`)
      const config =
        '{"created":"2020-01-01T00:00:00Z","os":"linux","rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}'
      await sh(
        `cd $(mktemp -d); head -c 30000000 /dev/zero >big; tar -cf layer big
        printf '${config}' $(sha256sum layer | cut -c-64) >config
        echo '[{"Config":"config","Layers":["layer"]}]' >manifest.json
        tar -c layer config manifest.json | docker load`,
        'node2',
      )
      await leaveFree(1)
    },
    kind: 'diskFull',
    because: /used: images/,
    offers: 'image.prune',
  },
  {
    title: 'an expired registry token',
    name: 'private',
    runsAlone: true,
    cause: async (name) => {
      setPassword('old')
      await lab.lab('registry', 'stop')
      await lab.lab('registry', 'start')
      await sh(`echo old | docker login -u ci --password-stdin ${REGISTRY}`)
      await start(name, `--with-registry-auth ${ON_NODE1} ${REGISTRY}/chatty:1.0`)
      setPassword('new')
      await update(name, '--constraint-rm node.hostname==node1 --constraint-add node.hostname==node2')
    },
    kind: 'serviceDown',
    because: /on node2: .*(credentials may be missing or expired|denied access)/,
    offers: 'service.image',
  },
]

async function followRemedy({ name, cause, kind, because, offers }: Trouble): Promise<void> {
  const { app, context } = instance
  const readFindings = async () => {
    // Reading the metrics keeps their collection running.
    await app.handlers.metrics.now({ connectionId, tasksOf: null }, context)
    const { reasons, ongoing } = await app.handlers.cluster.health({ connectionId }, context)
    return [...reasons, ...ongoing].filter(
      ({ link, kind: found }) => link?.name === name || (found === 'diskFull' && link?.name === 'node2'),
    )
  }
  await cause(name)
  const action = await vi.waitFor(async () => {
    const findings = await readFindings()
    const offered = findings.find((each) => each.kind === kind && because.test(each.because ?? ''))?.action
      ?.action
    if (offered?.kind !== offers) throw new Error(`Unexpected findings: ${JSON.stringify(findings)}`)
    return offered
  }, WAIT)

  await instance.preview(connectionId, action)
  const { state, detail } = await instance.runToEnd(connectionId, action, WAIT.timeout)
  expect(state, detail).toBe('converged')
  await vi.waitFor(async () => {
    expect(await readFindings()).toEqual([])
    expect(await sh(`docker service ls -f name=${name} --format '{{.Replicas}}'`)).toMatch(/^([1-9])\/\1$/)
  }, WAIT)
  await sh(`docker service rm ${name}`)
}

async function readAdvice(name: string): Promise<string> {
  const { app, context } = instance
  await app.handlers.metrics.now({ connectionId, tasksOf: null }, context)
  const { reasons } = await app.handlers.cluster.health({ connectionId }, context)
  return reasons.flatMap(({ link, text, remedy }) => (link?.name === name ? (remedy ?? text) : [])).join()
}

const expectAdvice = (name: string, part: string): Promise<string> =>
  vi.waitFor(async () => {
    const advice = await readAdvice(name)
    expect(advice).toContain(part)
    return advice
  }, WAIT)

describe.skipIf(!canStartLab)('the offered remedy ends', { timeout: 300_000 }, () => {
  beforeAll(async () => {
    // overlay2 keeps images on the small disk, and pushes manifests whose platform Docker reports.
    lab = await freshLab({ hosts: 2, system: 'sid-overlay2' })
    await sh(
      'service docker stop; mount -t tmpfs -o size=500m small /var/lib/docker; service docker start',
      'node2',
    )
    await eventually(async () => void (await sh('docker info', 'node2')))
    await lab.lab('swarm')
    home = freshFolder()
    instance = await startLabInstance(lab, home)
    connectionId = await instance.connect('node1')
    await instance.app.handlers.metrics.now({ connectionId, tasksOf: null }, instance.context)
  }, 300_000)
  afterAll(async () => {
    await instance.close()
    await lab.down()
    removeFolder(home)
  })

  it.concurrent.each(troubles.filter(({ runsAlone }) => !runsAlone))('$title', followRemedy)

  it('a health check that needs its own name', async () => {
    await sh('docker network create -d overlay names')
    const check = `--health-interval 1s --health-retries 1 --dns 127.0.0.1 --health-cmd 'wget -qO- http://loop/'`
    await create('loop', `--network names --endpoint-mode dnsrr ${ON_NODE1} ${check} ${WEB}`)
    await expectAdvice('loop', 'Check 127.0.0.1')
    await update('loop', `--health-cmd 'wget -qO- http://127.0.0.1/'`)
    await waitForTask('loop', 'Running')
    await sh('docker service rm loop')
  })

  it('a leftover VXLAN interface', async () => {
    const id = await sh(
      'docker network create -d overlay -o com.docker.network.driver.overlay.vxlanid_list=8192 stale',
    )
    await sh(`ip link add vx-002000-${id.slice(0, 5)} type vxlan id 8192 dstport 4789`, 'node2')
    await create('blocked', `--network stale --endpoint-mode dnsrr ${ON_NODE2} ${WEB}`)
    await expectAdvice('blocked', 'ip link show type vxlan')
    await sh(`ip link delete $(ip link show type vxlan | grep -o 'vx-[^:]*')`, 'node2')
    await waitForTask('blocked', 'Running')
    await sh('docker service rm blocked')
  })

  it('replicas that wait for each other', async () => {
    await sh('docker network create -d overlay peers')
    const check = `--health-interval 3s --health-retries 1 --dns 127.0.0.1 --health-cmd 'wget -qO- http://127.0.0.1/'`
    const command = `sh -c 'until busybox ping -c1 tasks.kv; do sleep 1; done; echo found; sleep 9999'`
    await create(
      'kv',
      `--network peers --endpoint-mode dnsrr --replicas 2 ${ON_NODE1} ${check} ${WEB} ${command}`,
    )
    await expectAdvice('kv', 'disable the health check')
    await update('kv', '--no-healthcheck --update-parallelism 0')
    await vi.waitFor(
      async () => expect(await sh('docker logs $(docker ps -qlf name=kv)')).toContain('found'),
      WAIT,
    )
    await sh('docker service rm kv')
  })

  it('a missing subpath', async () => {
    await create('cam', `${ON_NODE2} --mount type=volume,src=media,dst=/data,volume-subpath=config ${WEB}`)
    await expectAdvice('cam', 'Create it in the volume')
    await sh('mkdir /var/lib/docker/volumes/media/_data/config', 'node2')
    await waitForTask('cam', 'Running')
    await sh('docker service rm cam')
  })

  it('a firewall reload', async () => {
    const { app, context } = instance
    const deploy = async (tag: string) => {
      const web = {
        image: `${REGISTRY}/web:${tag}`,
        stop_grace_period: '1s',
        ports: [{ mode: 'host', published: 8804, target: 80 }],
        deploy: { endpoint_mode: 'dnsrr', placement: { constraints: ['node.hostname==node2'] } },
      }
      const text = JSON.stringify({ services: { web } })
      const source = { files: [{ path: 'stack.yml', text }], compose: ['stack.yml'] }
      const plan = await clientOf(instance).stacks.plan({ connectionId, stack: 'wall', source })
      return instance.runToEnd(connectionId, { kind: 'stack.deploy', stack: 'wall', plan: plan.id })
    }
    expect(await deploy('1.0')).toMatchObject({ state: 'converged' })
    await sh('nft flush ruleset', 'node2')
    expect(await deploy('2.0')).toMatchObject({
      detail: expect.stringMatching(
        /on node2 were deleted, probably by a firewall reload. Restart Docker on that node$/,
      ),
      undo: null,
    })
    await expectAdvice('wall_web', 'Restart Docker')
    expect(JSON.stringify(await app.handlers.cluster.health({ connectionId }, context))).not.toContain(
      'service.rollback',
    )
    await sh('service docker restart', 'node2')
    await vi.waitFor(() => sh(`curl -fsm 2 http://${lab.address('node2')}:8804/`), WAIT)
    await sh('docker stack rm wall')
  })

  // After these tests, the registry requires a login.
  it.each(troubles.filter(({ runsAlone }) => runsAlone))('$title', followRemedy)

  it('a disk without free inodes', async () => {
    const many = '/var/lib/docker/volumes/many'
    await sh(
      `mkdir ${many}; cd ${many}; seq 20000 | xargs touch; mount -o remount,size=1g,nr_inodes=$(($(df --output=iused . | tail -1) + 500)) /var/lib/docker`,
      'node2',
    )
    const command = /du --inodes[^”]*/.exec(await expectAdvice('node2', 'du --inodes'))?.[0] ?? 'false'
    expect(await sh(command.replace('DIR', '/var/lib/docker'), 'node2')).toContain(many)
    await sh(`rm -r ${many}`, 'node2')
    await vi.waitFor(async () => expect(await readAdvice('node2')).not.toContain('inodes'), WAIT)
  })
})
