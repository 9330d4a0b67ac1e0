import { expect, test } from 'vitest'
import { createFolderFinder, folderCopyLabel, folderLabel } from './folderVolumes.ts'

const text = `services:
  web:
    volumes: [cache:/cache, { type: volume, source: uploads, target: /up/ }]
volumes: { cache: {}, uploads: { name: restored } }
x-swarmdeck: { origin: folder, sources: { web: { /up: data/uploads } } }`
const files = [{ path: 'compose.yaml', text, encoding: 'utf8' as const }]
const findFolder = createFolderFinder('shop', { files, compose: ['compose.yaml'], env: {}, profiles: [] })

test.each([
  ['restored', {}, 'data/uploads'],
  ['shop_old', { [folderLabel]: 'old' }, 'old'],
  ['shop_site_01234567', { [folderLabel]: 'site', [folderCopyLabel]: 'true' }, undefined],
  ['shop_cache', {}, undefined],
])('the volume %s with the labels %o holds the folder %s', (name, labels, folder) => {
  expect(findFolder(name, labels)).toBe(folder)
})
