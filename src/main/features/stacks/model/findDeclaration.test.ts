import { expect, it } from 'vitest'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { findDeclaration } from './findDeclaration.ts'

const text = 'services:\n  web: { image: nginx }\nnetworks:\n  back:\n    driver: overlay\n'
const source: StackSource = {
  files: [{ path: 'a.yml', text, encoding: 'utf8' }],
  compose: ['a.yml'],
  env: {},
  profiles: [],
}
const file: ComposeFile = {
  version: '3',
  services: [],
  networks: { back: { driver: 'overlay' } },
  volumes: {},
  secrets: {},
  configs: {},
  read: { bySecrets: new Set(), byOthers: new Set(), variables: new Set() },
}

it('finds the declaration of a network, and none for the implicit default network', () => {
  const locate = (item: string) => findDeclaration(file, source, 'shop', { kind: 'network', item })
  expect(locate('shop_back')).toMatchObject({ file: 'a.yml', line: 4, column: 3 })
  expect(locate('shop_default')).toBeNull()
})
