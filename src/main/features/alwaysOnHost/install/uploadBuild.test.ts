// @module-tag linux
import { symlinkSync } from 'node:fs'
import { expect, it } from 'vitest'
import { createSandboxHost } from '#testing/docker/sandboxHost.ts'
import { INSTALL_DIR } from '#core/platform/servicePaths.ts'
import { NODE_DIR, NODE_PATH } from './nodeRuntime.ts'
import { getBuildDir, uploadBuild } from './uploadBuild.ts'

const signal = new AbortController().signal
const folder = getBuildDir({ id: 'new', outDir: '' })

function createServer() {
  const host = createSandboxHost({})
  host.write({
    '/opt/out/main/build-id': 'new',
    '/opt/out/main/cli.js': 'code',
    '/opt/out/main/.env': 'private',
    [`${NODE_DIR}/bin/`]: '',
    [`${folder}/earlier`]: '',
  })
  const upload = async (id = 'new') =>
    uploadBuild(await host.shell(signal), { id, outDir: `${host.root}/opt/out` }, '1.0.0', signal)
  return { host, upload }
}

it('uploads the build without hidden files, so that only root can change it', async () => {
  const { host, upload } = createServer()
  symlinkSync(process.execPath, host.root + NODE_PATH)
  await upload()
  expect(host.list(folder)).toEqual(['out', 'package.json'])
  expect(host.list(`${folder}/out/main`)).toEqual(['build-id', 'cli.js'])
  expect(host.read(`${folder}/out/main/cli.js`)).toBe('code')
  expect(host.run(`find ${folder} -perm /022`).stdout).toBe('')
})

it('keeps the existing folder if unpacking fails', async () => {
  const { host, upload } = createServer()
  host.setProgram(NODE_PATH, 'true >partial; exit 1')
  await expect(upload()).rejects.toThrow('status 1')
  expect(host.list(folder)).toEqual(['earlier'])
  expect(host.list(INSTALL_DIR)).toHaveLength(2)
})

it('refuses files that belong to another build', async () => {
  await expect(createServer().upload('old')).rejects.toThrow('files have changed')
})
