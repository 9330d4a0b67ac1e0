// A one-node swarm on a `server` lab host, and the Swarmdeck of one checkout that is connected to it.
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { FreshLab } from '../../e2e/lab/freshLab.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import type { testApp } from '#testing/appFixture.ts'

const IMAGE = 'registry.lab:5000/web:1.0'
const CREATE_SERVICE = 'docker service create --quiet --detach --stop-grace-period 1s'

export type SudoManager = Awaited<ReturnType<typeof connectManager>>

export async function createSwarm(lab: FreshLab, node: string): Promise<void> {
  const script = `docker swarm init --advertise-addr ${lab.address(node)}
    docker pull --quiet ${IMAGE}; docker tag ${IMAGE} busybox:1.37
    docker run --rm --network none -v data:/data ${IMAGE} sh -c 'echo data >/data/file'
    ${CREATE_SERVICE} --name web --mount src=data,dst=/data ${IMAGE}
    ${CREATE_SERVICE} --name job --replicas 0 --restart-condition none \
      -l swarm.cronjob.enable=true -l 'swarm.cronjob.schedule=* * * * *' ${IMAGE} echo done`
  await lab.exec(node, 'sh', '-ec', script)
}

export async function connectManager(lab: FreshLab, node: string, checkout: string, user: 'admin' | 'root') {
  const fixture: { testApp: typeof testApp } = await import(join(checkout, 'src/testing/appFixture.ts'))
  const app = await fixture.testApp({ worksInBackground: true })
  const { context, handlers } = app
  const draft = { name: node, readOnly: false, endpoint: lab.ssh(node, user) }
  const { id: connectionId } = await handlers.connections.add(draft, context)
  await handlers.nodes.list({ connectionId }, context)
  const shell = (script: string) => lab.exec(node, 'sh', '-c', script)

  async function run(input: ActionInput): Promise<void> {
    let operation = await handlers.actions.run({ connectionId, action: action.parse(input) }, context)
    while (operation.state === 'running') {
      await pause(20)
      operation = await handlers.actions.get({ operationId: operation.id }, context)
    }
    if (operation.state !== 'converged') throw new Error(`${operation.title}: ${operation.detail}`)
  }

  return {
    close: () => app.close(),
    countJournalLines: async () => Number(await shell('journalctl -q -t sudo -o json | wc -l')),

    async readMegabytes(): Promise<number> {
      const output =
        await shell(`for each in $(grep -l "user-$(id -u ${user}).slice/session-" /proc/[0-9]*/cgroup)
        do cat "\${each%cgroup}smaps_rollup"; done | awk '/^Private_/ { sum += $2 } END { print sum }'`)
      if (!(Number(output) > 0)) throw new Error(`${node} has no session of ${user}.`)
      return (Number(output) * 1024) / 1e6
    },

    /** Drops the packets of the open SSH connections for good, as after a change of networks. */
    async loseSession(): Promise<void> {
      const countLogins = () => app.logged.filter((line) => line.includes('"message":"connected"')).length
      const before = countLogins()
      await shell(`for port in $(ss -Htn state established sport = :22 | sed 's/.*://'); do
        iptables -I INPUT -p tcp --sport $port --dport 22 -j DROP; iptables -I OUTPUT -p tcp --dport $port --sport 22 -j DROP; done`)
      const signal = AbortSignal.timeout(90_000)
      while (countLogins() === before) await pause(200, null, { signal })
      await pause(8000)
    },

    /** Runs a crash loop, a job every minute and one backup. */
    async runWorkload(durationMs: number): Promise<void> {
      const finished = pause(durationMs)
      await shell(`${CREATE_SERVICE} --name crash registry.lab:5000/crash:1.0`)
      const { proposals } = await handlers.automation.cronjobProposals(
        { connectionId, timeZone: 'UTC' },
        context,
      )
      const rule = proposals[0]?.rule
      if (!rule) throw new Error('No rule was proposed for the job.')
      const { id } = await handlers.automation.add({ ...rule, connectionId, on: true }, context)
      const place = { kind: 'folder', path: mkdtempSync(join(app.home, 'backups-')) } as const
      await handlers.backups.saveDestination({ name: 'folder', place, isNew: true }, context)
      await pause(durationMs / 4)
      await run({
        kind: 'backup.create',
        sources: [{ kind: 'volume', volume: 'data', node }],
        destination: 'folder',
      })
      await finished
      await handlers.automation.remove({ id }, context)
      await shell('docker service ps job | grep -q Complete && docker service rm crash')
    },

    /** Changes every service of a stack. Returns the milliseconds of the plan and of the deploy. */
    async deploy(serviceCount: number): Promise<[number, number]> {
      const service = { image: IMAGE, environment: { AT: String(Date.now()) }, deploy: { replicas: 0 } }
      const services = Object.fromEntries(
        Array.from({ length: serviceCount }, (_, index) => [`part${index}`, service]),
      )
      const file = { path: 'compose.yml', text: JSON.stringify({ services }), encoding: 'utf8' as const }
      const source = { files: [file], compose: [file.path], env: {}, profiles: [] }
      const startedAt = performance.now()
      const plan = await handlers.stacks.plan(
        { connectionId, stack: user, source, prune: false, resolveImage: 'always' },
        context,
      )
      const plannedAt = performance.now()
      await run({ kind: 'stack.deploy', stack: user, plan: plan.id })
      return [plannedAt - startedAt, performance.now() - plannedAt]
    },
  }
}
