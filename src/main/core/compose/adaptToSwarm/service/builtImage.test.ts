import { expect, it } from 'vitest'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { adaptStack } from '../adaptStack.ts'

function translate(dockerfile: string, settings = '') {
  const text = `services: { db: { build: { context: db, args: [VERSION] }, ${settings} } }`
  const project = sourceOf({ 'compose.yml': text, 'db/Dockerfile': dockerfile, '.env': 'VERSION=17' })
  const { source } = adaptStack(project, { stack: 'shop' })
  const { deploy, ports = [] } = loadStack(source).file?.services[0] ?? expect.fail('invalid files')
  return { base: deploy?.labels?.['swarmdeck.base-image'], mode: deploy?.endpoint_mode, ports: ports.length }
}

it('treats an image that is built from a database’s image as that database', () => {
  expect(translate('ARG VERSION=16\nFROM postgres:$VERSION')).toMatchObject({
    base: 'postgres:17',
    mode: 'dnsrr',
  })
  expect(translate('FROM postgres\nCMD ["/start.sh"]', 'volumes: [./db:/var/lib/postgresql]').base).toBe(
    'postgres',
  )
})

it.each([
  ['in another stage', 'FROM postgres AS tools\nFROM python\nCOPY --from=tools /usr/bin/psql /usr/bin'],
  ['whose tools another program uses', 'FROM postgres\nENTRYPOINT ["httpd"]'],
])('ignores a database’s image %s', (_, dockerfile) => {
  expect(translate(dockerfile)).toMatchObject({ base: undefined, mode: undefined })
})

it('closes only the standard ports of a built database, because the image can run other programs too', () => {
  expect(translate('FROM postgres', 'ports: ["5432:5432", "8080:80"]').ports).toBe(1)
})
