// Rotates the password of real databases that only the Docker CLI has deployed, and logs in from their clients.
import { globSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { canStartLab, freshLab, type FreshLab } from '../freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { freshFolder, removeFolder, startLabInstance, type LabInstance } from '#testing/lab/isolatedLabApp.ts'
import { killDuringStep } from '#testing/lab/killDuringStep.ts'
import { formatOperation } from '#testing/lab/labApp.ts'
import { READER_IMAGE } from '#core/containers/readSecretValues.ts'

const FILE = '/run/secrets/pw'
const CLIENTS = ['a', 'b', 'c']
/** Both servers log every statement. */
const SERVERS = {
  postgres: {
    image: 'postgres:15',
    settings: `
    command: [postgres, -c, log_statement=all, -c, log_min_duration_statement=0]
    environment: { POSTGRES_USER: app, POSTGRES_PASSWORD_FILE: ${FILE} }
    volumes: ['data:/var/lib/postgresql/data']`,
    login: `PGPASSWORD=$(cat ${FILE}) psql -wh db -U app -Atc 'SELECT 1'`,
    readLog: 'docker service logs postgres_db 2>&1',
  },
  mariadb: {
    image: 'mariadb:10.11',
    settings: `
    command: [mariadbd, --general-log, --general-log-file=all.log]
    environment: { MARIADB_USER: app, MARIADB_DATABASE: app, MARIADB_PASSWORD_FILE: ${FILE}, MARIADB_ROOT_PASSWORD_FILE: ${FILE} }
    volumes: ['data:/var/lib/mysql']`,
    login: `export MYSQL_PWD="$(cat ${FILE})"; mariadb -h db -uroot -e 'DO 1' && mariadb -h db -uapp -Ne 'SELECT 1'`,
    readLog: 'docker exec $(docker ps -qf name=mariadb_db) cat /var/lib/mysql/all.log',
  },
}
const waitFor = <T>(check: () => T) => vi.waitFor(check, { timeout: 75_000, interval: 500 })

describe.skipIf(!canStartLab)('a database’s password, on the lab', { timeout: 400_000 }, () => {
  const folder = freshFolder()
  let lab: FreshLab
  let swarmdeck: LabInstance
  let connectionId = ''
  const sh = async (script: string, ...args: string[]) =>
    (await lab.exec('node1', 'sh', '-c', script, 'sh', ...args)).trim()
  const inTask = (service: string, script: string) =>
    sh('docker exec $(docker ps -qf name=$1. | head -1) sh -c "$2"', service, script)
  const start = async (): Promise<void> => {
    swarmdeck = await startLabInstance(lab, folder)
    connectionId = await swarmdeck.connect('node1')
  }
  const expectDone = async (action: ActionInput): Promise<Operation> => {
    const operation = await swarmdeck.runToEnd(connectionId, action)
    expect(operation.state, formatOperation(operation)).toBe('converged')
    return operation
  }

  beforeAll(async () => {
    lab = await freshLab({ hosts: 1, managers: 1 })
    await lab.lab('databases')
    await sh(
      `docker pull -q registry.lab:5000/web:1.0 && docker tag registry.lab:5000/web:1.0 ${READER_IMAGE}`,
    )
    await start()
  }, 900_000)
  afterAll(async () => {
    await swarmdeck?.close()
    await lab?.down()
    removeFolder(folder)
  })

  describe.each(['postgres', 'mariadb'] as const)('in %s', (stack) => {
    const { image, settings, login, readLog } = SERVERS[stack]
    const secret = `${stack}_pw`
    const rotate = (text: string) =>
      ({
        kind: 'secret.rotate',
        secret,
        data: { from: 'text', text },
        changePassword: true,
        keep: 50,
      }) as const
    const client = (name: string) => `
  ${name}:
    image: registry.lab:5000/${image}
    entrypoint: [sh, -c, '${name === 'a' ? `! grep -q crash ${FILE} && ` : ''}exec sleep 9999']
    stop_signal: SIGKILL
    secrets: [pw]
    deploy: { update_config: { monitor: 2s, failure_action: ${name === 'c' ? 'pause' : 'rollback'} }, restart_policy: { delay: 500ms } }`
    const file = `
services:
  db:
    image: registry.lab:5000/${image}${settings}
    secrets: [pw]
    deploy: { endpoint_mode: dnsrr, update_config: { monitor: 1s } }${CLIENTS.map(client).join('')}
  other: { image: 'registry.lab:5000/web:1.0', deploy: { replicas: 0 } }
volumes: { data: {} }
secrets: { pw: { file: /tmp/first } }`
    const deploy = () => sh('echo first >/tmp/first; echo "$1" | docker stack deploy -c - $2', file, stack)
    const expectLogins = (password: string, clients = CLIENTS) =>
      waitFor(async () => {
        for (const name of clients)
          expect(await inTask(`${stack}_${name}`, `${login} && cat ${FILE}`)).toBe(`1\n${password}`)
      })
    const listOld = async () => {
      const { reasons } = await swarmdeck.app.handlers.cluster.health({ connectionId }, swarmdeck.context)
      return reasons.filter(({ kind }) => kind === 'oldPassword')
    }

    beforeAll(async () => {
      await deploy()
      await expectLogins('first')
    }, 200_000)
    afterAll(() => sh(`docker stack rm ${stack}`))

    it('changes with the secret, stays out of all logs, and can be undone', async () => {
      const password = `Zebra '"\\ $(ü) ;`
      const preview = await swarmdeck.preview(connectionId, rotate(password))
      expect(JSON.stringify(preview.consequences)).toContain(`${stack}_other can reach`)
      const done = await expectDone(rotate(`${password}\n`))
      await expectLogins(password)
      const log = await sh(readLog)
      expect(log).toContain('SELECT 1')
      expect(
        log +
          JSON.stringify([done, preview, swarmdeck.logged]) +
          (await sh('docker events --since 0 --until $(date +%s)')),
      ).not.toContain('Zebra')
      if (done.undo === null) throw new Error('The rotation has no undo.')
      await expectDone(done.undo)
      await expectLogins('first')
    })

    it.each([
      ['the secret is created', 0],
      ['the password is changed', 1],
      ['the database has restarted', 2],
    ])('is finished at the next start if Swarmdeck is killed after %s', async (_, step) => {
      await swarmdeck.close()
      await killDuringStep(lab, folder, rotate(`killed-${step}`), step)
      await start()
      await waitFor(async () => {
        await swarmdeck.app.handlers.cluster.health({ connectionId }, swarmdeck.context)
        const [last] = await swarmdeck.app.handlers.actions.audit({ limit: 1 }, swarmdeck.context)
        expect(last, swarmdeck.logged.slice(-3).join()).toMatchObject({
          what: 'secret.rotate',
          outcome: 'converged',
        })
      })
      await expectLogins(`killed-${step}`)
    })

    it('survives the restore of an older dump if Swarmdeck added the database', async () => {
      const { backups } = swarmdeck.app.handlers
      const service = `${stack}_db`
      const place = { kind: 'folder', path: mkdtempSync(join(folder, 'backups-')) } as const
      await backups.saveDestination({ name: stack, place, isNew: true }, swarmdeck.context)
      await expectDone({
        kind: 'backup.create',
        sources: [{ kind: 'database', service }],
        destination: stack,
      })
      await expectDone(rotate('newer'))
      const record = JSON.stringify({ engine: stack, app: 'gone', prefix: 'DB', passwordAs: 'file' })
      await sh('docker service update -d --label-add "swarmdeck.database=$1" $2', record, service)
      const copy = globSync('**/*.json', { cwd: place.path }).find((path) => path.includes(service)) ?? ''
      await expectDone({
        kind: 'backup.restore',
        destination: stack,
        copy,
        name: service,
        into: { kind: 'inPlace' },
      })
      await expectLogins('newer')
    })

    it.runIf(stack === 'postgres')('continues past a failed client, which keeps the new secret', async () => {
      const failed = await swarmdeck.runToEnd(connectionId, rotate('crash'))
      expect([failed.state, failed.detail], formatOperation(failed)).toEqual([
        'failed',
        expect.stringContaining(`${stack}_a failed`),
      ])
      await expectLogins('crash', ['b', 'c'])
      const format = '{{range .Spec.TaskTemplate.ContainerSpec.Secrets}}{{.SecretName}}{{end}}'
      expect(await sh(`docker service inspect -f '${format}' ${stack}_a`)).toBe(failed.target.name)
      await expectDone(rotate('repaired'))
    })

    it.runIf(stack === 'postgres')('is reported when a deploy brings back the old secret', async () => {
      expect(await listOld()).toEqual([])
      await deploy()
      await waitFor(async () => expect(await listOld()).toHaveLength(4))
      const readState = `docker service inspect -f '{{.UpdateStatus.State}}' ${stack}_db`
      await waitFor(async () => expect(await sh(readState)).toBe('completed'))
      await expect(swarmdeck.run(connectionId, rotate('refused'))).rejects.toThrow(
        /cannot log in|not running/,
      )
      const [{ action } = { action: null }] = await listOld()
      if (!action) throw new Error('The finding has no action.')
      await expectDone(action.action)
      await expectLogins('repaired')
      await waitFor(async () => expect(await listOld()).toEqual([]))
    })
  })
})
