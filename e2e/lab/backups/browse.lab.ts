// Reads incremental backups over REST, and with the commands in the manual.
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import type { DataSource } from '#shared/storage/backup.ts'
import { backupManifest } from '#shared/storage/backup.ts'
import { backupFolder, MAX_LISTED_FILES } from '#shared/storage/backupFiles.ts'
import { lastOf } from '#shared/util/streams.ts'
import { testApp } from '#testing/appFixture.ts'
import { canStartLabS3, startLabS3, type LabS3 } from '#testing/backups/labS3.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { dockerOn, formatOperation, labApp, type LabApp } from '#testing/lab/labApp.ts'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { sendRequest, startTestHost, token } from '#testing/server/webHostFixture.ts'
import type { WebHost } from '../../../src/main/server/webServer.ts'

const destination = 'offsite'
const PASSPHRASE = ` it's a "pass:phrase" \\ ü`
const VOLUME = '/var/lib/docker/volumes/uploads/_data'
const HOST_FILE = '/srv/browse/app.conf'
const ODD_NAMES = ['a b', `it's "x"`, '-rf', 'two\nlines', '[a]*?', 'ü日本', '$(id) `id` \\n', 'a:b%41+&#']

const onNode = (script: string, ...args: string[]): string =>
  labScript('exec', 'node2', 'sh', '-ec', script, 'sh', ...args).trim()
const resticContainers = (): string => dockerOn(2, 'ps', '-aq', '--filter', 'ancestor=restic/restic:0.18.1')

describe.skipIf(!hasLab || !canStartLabS3)(
  'reading incremental backups, on the lab',
  { timeout: 300_000 },
  () => {
    let s3: LabS3
    let lab: LabApp
    let host: WebHost
    /** Manifest paths by the name of the data. */
    const copies = new Map<string, string>()
    const readBackups = () =>
      lastOf(lab.app.handlers.backups.read({ connectionId: lab.connectionId }, lab.context))

    beforeAll(async () => {
      labScript('databases')
      ;[s3, lab] = await Promise.all([startLabS3(), labApp()])
      host = await startTestHost(lab.app.handlers)
      const { place, secretKey } = s3
      const draft = {
        name: destination,
        place,
        secretKey,
        passphrase: PASSPHRASE,
        incremental: true,
        isNew: true,
      }
      await lab.app.handlers.backups.saveDestination(draft, lab.context)
      onNode(`mkdir -p ${dirname(HOST_FILE)}; echo setting >${HOST_FILE}`)
      const create = (name: string, ...rest: string[]) =>
        dockerOn(
          1,
          'service',
          'create',
          '-q',
          '--name',
          name,
          '--constraint',
          'node.hostname==node2',
          ...rest,
        )
      const bind = `type=bind,source=${HOST_FILE},target=/app.conf`
      create('files', '--mount', 'source=uploads,target=/data', '--mount', bind, 'registry.lab:5000/web:1.0')
      create(
        'db',
        '--mount',
        'source=db,target=/var/lib/postgresql/data',
        '-e',
        'POSTGRES_PASSWORD=secret',
        'registry.lab:5000/postgres:15',
      )
      onNode(
        `cd ${VOLUME}; mkdir odd photos empty many full; : >zero; ln -s zero link; mknod device c 1 3
      echo cat >photos/cat.jpg; chown 1234:5678 photos/cat.jpg; head -c 60M /dev/urandom >confidential.bin
      for name; do mkdir "odd/$name"; printf %s "$name" >"odd/$name/$name"; done
      (cd full; seq ${MAX_LISTED_FILES} | xargs touch); cd many; seq ${MAX_LISTED_FILES + 500} | xargs touch`,
        ...ODD_NAMES,
      )
      const sql = `psql -h 127.0.0.1 -U postgres -c 'CREATE TABLE orders AS SELECT 4711 AS id'`
      await eventually(() => void onNode(`docker exec $(docker ps -qf name=db.1) ${sql}`))
      const sources: DataSource[] = [
        { kind: 'volume', volume: 'uploads', node: 'node2' },
        { kind: 'volume', volume: HOST_FILE, node: 'node2' },
        { kind: 'database', service: 'db' },
      ]
      const operation = await lab.runToEnd({ kind: 'backup.create', sources, destination }, 400_000)
      assert(operation.state === 'converged', formatOperation(operation))
      for (const data of (await readBackups()).data) copies.set(data.name, data.copies[0]?.path ?? '')
    }, 900_000)
    afterAll(async () => {
      await host.close()
      await lab.close()
      await s3.stop()
    })

    const urlOf = (route: string, path: string, name = 'uploads'): string =>
      `/api/backups/${route}?${new URLSearchParams({ destination, copy: copies.get(name) ?? '', path }).toString()}`
    const get = (route: string, path: string, name?: string) =>
      sendRequest(host, 'GET', urlOf(route, path, name))
    const list = async (path: string, name?: string) =>
      z.object({ data: backupFolder }).parse((await get('files', path, name)).json).data
    const startDownload = (path: string) =>
      fetch(new URL(urlOf('download', path), host.address), { headers: { authorization: `Bearer ${token}` } })

    it('previews the next backup with the size that the last one added', async () => {
      const sources: DataSource[] = [{ kind: 'volume', volume: 'uploads', node: 'node2' }]
      const { consequences } = await lab.preview({ kind: 'backup.create', sources, destination })
      expect(consequences.find(({ text }) => text.includes('directly'))?.detail).toMatch(/added 60\.\d MiB/)
    })

    it('lists each kind of entry, and limits a huge folder', async () => {
      expect((await list('/')).files.map(({ name, kind, bytes }) => `${name} ${kind} ${bytes}`)).toEqual([
        `confidential.bin file ${60 * 2 ** 20}`,
        'device other 0',
        'empty folder 0',
        'full folder 0',
        'link link 0',
        'many folder 0',
        'odd folder 0',
        'photos folder 0',
        'zero file 0',
      ])
      expect(await list('/empty')).toEqual({ files: [], truncated: false })
      expect(await list('/full')).toMatchObject({ files: { length: MAX_LISTED_FILES }, truncated: false })
      expect(await list('/many')).toMatchObject({ files: { length: MAX_LISTED_FILES }, truncated: true })
      expect(await list('/../photos/')).toMatchObject({ files: [{ name: 'cat.jpg' }] })
    })

    it('treats names as text', async () => {
      expect((await list('/odd')).files.map(({ name }) => name)).toEqual(ODD_NAMES.toSorted())
      for (const name of ODD_NAMES) {
        expect(await list(`/odd/${name}`)).toMatchObject({ files: [{ name }] })
        expect(await get('download', `/odd/${name}/${name}`)).toMatchObject({ status: 200, text: name })
      }
    })

    it('downloads a large file, an empty file and a single host file, without recording their names', async () => {
      const bytes = Buffer.from(await (await startDownload('/confidential.bin')).arrayBuffer())
      expect(onNode(`sha256sum ${VOLUME}/confidential.bin`)).toContain(hash('sha256', bytes))
      expect(await get('download', '/zero')).toMatchObject({ status: 200, text: '' })
      expect(await list('/', HOST_FILE)).toMatchObject({ files: [{ name: 'app.conf', kind: 'file' }] })
      expect(await get('download', '/app.conf', HOST_FILE)).toMatchObject({ status: 200, text: 'setting\n' })
      expect(await lab.app.handlers.actions.audit({ limit: 1 }, lab.context)).toMatchObject([
        { what: 'backup.download', target: HOST_FILE, outcome: 'done' },
      ])
      expect(lab.hasRecorded('confidential')).toBe(false)
    })

    it.each([
      ['download', '/link', 'uploads', 400],
      ['download', '/device', 'uploads', 400],
      ['download', '/photos', 'uploads', 400],
      ['download', '/confidential.txt', 'uploads', 404],
      ['files', '/confidential.bin', 'uploads', 400],
      ['files', '/', 'db', 400],
    ])('refuses %s for %s in %s', async (route, path, name, status) => {
      const response = await get(route, path, name)
      expect(response).toMatchObject({ status, json: { success: false } })
      expect(response.text).not.toContain('confidential')
    })

    it('refuses a read-only connection', async () => {
      const setReadOnly = (readOnly: boolean) =>
        lab.app.handlers.connections.update({ id: lab.connectionId, readOnly }, lab.context)
      await setReadOnly(true)
      onTestFinished(async () => void (await setReadOnly(false)))
      expect(await get('files', '/')).toMatchObject({ json: { code: 'connection.readOnly' } })
    })

    it('fails a download if restic dies', async () => {
      const response = await startDownload('/confidential.bin')
      dockerOn(2, 'exec', resticContainers(), 'killall', '-KILL', 'restic')
      await expect(response.arrayBuffer()).rejects.toThrow('terminated')
      await eventually(() => expect(resticContainers()).toBe(''))
    })

    it('stops restic if a download is canceled', async () => {
      const response = await startDownload('/confidential.bin')
      expect(resticContainers()).not.toBe('')
      await response.body?.cancel()
      await eventually(() => expect(resticContainers()).toBe(''))
    })

    it('checks the passphrase against incremental backups, and keeps the option for a rebuild', async () => {
      const app = await testApp()
      onTestFinished(async () => void (await app.close()))
      const { place, secretKey } = s3
      const draft = { name: destination, place, secretKey, requireBackups: true, isNew: true }
      const save = (passphrase: string) =>
        app.handlers.backups.saveDestination({ ...draft, passphrase }, app.context)
      await expect(save('another passphrase')).rejects.toMatchObject({ field: 'passphrase' })
      expect(await save(PASSPHRASE)).toMatchObject({ encrypted: true, incremental: true })
    })

    it('restores with the commands in the manual', async () => {
      const manual = readFileSync(join(import.meta.dirname, '../../../docs/reference/restore.md'), 'utf8')
      const section = manual.slice(manual.indexOf('### Incremental backups'))
      const [setup = '', examples = ''] = [...section.matchAll(/```bash\n([^`]+)```/g)].map(
        ([, code]) => code,
      )
      const [files, oneFile, dump] = examples.split('\n\n')
      const cwd = mkdtempSync(join(tmpdir(), 'swarmdeck-manual-'))
      onTestFinished(() => rmSync(cwd, { recursive: true }))
      const { url, bucket, folder, accessKey, region } = s3.place
      const run = async (name: string, commands = ''): Promise<void> => {
        const { restic, sha256 } = backupManifest.parse(
          await s3.client.getObjectJSON(`${folder}/${copies.get(name)}`),
        )
        const values: Record<string, string | undefined> = {
          ACCESS_KEY: accessKey,
          SECRET_KEY: s3.secretKey,
          REGION: region,
          'ADDRESS/BUCKET/FOLDER': `${url}/${bucket}/${folder}`,
          REPOSITORY: restic?.repository,
          SNAPSHOT: sha256,
        }
        const script = setup.replaceAll(/(?<==')[A-Z_/]+(?=')/g, (placeholder) => values[placeholder] ?? '')
        const env = { PATH: `${dirname(s3.restic)}:${process.env['PATH']}`, HOME: cwd }
        execFileSync('bash', ['-ec', script + commands], { cwd, env, input: `${PASSPHRASE}\n` })
      }
      await run('uploads', `${files}\n${oneFile}`)
      expect(statSync(join(cwd, 'restored/volume/photos/cat.jpg'))).toMatchObject({
        uid: 1234,
        gid: 5678,
        size: 4,
      })
      expect(readFileSync(join(cwd, 'cat.jpg'), 'utf8')).toBe('cat\n')
      await run('db', dump)
      expect(readFileSync(join(cwd, 'dump.sql'), 'utf8')).toMatch(/COPY public.orders .*\n4711\n/)
    })
  },
)
