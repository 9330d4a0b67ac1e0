// Updates a mounted folder on NFS shares, which need the VM's kernel.
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { siteFiles } from '#testing/compose/siteProject.ts'
import {
  cleanVm,
  hasVm,
  inVm,
  nfsServer,
  nodeAddress,
  VM_TIMEOUT_MS,
  writeVmSshConfig,
} from '#testing/lab/vmLab.ts'
import { createProjectFolder } from '#testing/stacks/projectFolder.ts'
import { TestRepository } from '#testing/stacks/repositoryFixture.ts'

describe.skipIf(!hasVm)('a mounted folder on a share', { timeout: 900_000 }, () => {
  beforeAll(() => cleanVm(), VM_TIMEOUT_MS)
  afterEach(() => cleanVm(), VM_TIMEOUT_MS)

  test('follows the commit as its owner, although the share squashes root', async () => {
    inVm('install', '-d', '-o', '1000', '-g', '1000', '-m', '750', '/srv/nfs/shop')
    const homeDir = mkdtempSync(join(tmpdir(), 'swarmdeck-home-'))
    onTestFinished(() => rmSync(homeDir, { recursive: true, force: true }))
    mkdirSync(join(homeDir, '.ssh'))
    writeVmSshConfig(join(homeDir, '.ssh'))
    const env = { DOCKER_HOST: `ssh://root@${nodeAddress(1)}` }
    const project = createProjectFolder(
      'site',
      { ...siteFiles('8080'), 'www/old.html': 'old\n' },
      { homeDir, env },
    )
    chmodSync(join(project.folder, 'www/cgi-bin/site'), 0o755)
    const repository = new TestRepository(project.folder)
    async function run(command: string) {
      const { code, out, err } = await project.run(`${command} --timeout 15m`)
      expect(code, out + err).toBe(0)
    }
    const request = (query = '') =>
      inVm(
        'sh',
        '-c',
        `for node in 11 12 13; do busybox wget -qO- 'http://10.77.0.'$node':8080/cgi-bin/site?${query}' || :; done`,
      )
        .trim()
        .split('\n')
    const uploads = ['./uploads/.htaccess:deny', './uploads/cat.jpg:upload']

    repository.commit('Start')
    await run(`up --choose services.web.volumes./site=nfs:${nfsServer}:/shop`)
    request('upload=cat.jpg')
    request('edit=index.html')
    repository.commit('Change', {
      'www/index.html': 'index 1\n',
      'www/old.html': null,
      'www/new/page.html': 'new\n',
    })
    const before = request()
    const failed = await project.run('up --replace-file www/index.html --before web=missing --timeout 15m')
    expect([failed.err, request()]).toEqual([expect.stringContaining('files of www are back'), before])
    await run('up --replace-file www/index.html --before web=none')
    expect(request()).toEqual(['hello', './index.html:index 1', './new/page.html:new', ...uploads])
    await run('rollback')
    expect(request()).toEqual(['hello', './index.html:index 0', './old.html:old', ...uploads])
  })
})
