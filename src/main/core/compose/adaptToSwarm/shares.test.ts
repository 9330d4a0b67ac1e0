// Saved shares produce the same driver options as the volume form, but without the password.
import { expect, it } from 'vitest'
import { share as shareSchema, type ShareInput, type ShareProfile } from '#shared/model/data/networkShare.ts'
import type { AdaptChoices } from '#shared/model/swarm/stack.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { withSupportFiles, corpus, dataOf, idsOf, stackOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { adaptStack } from './adaptStack.ts'

const saved = (
  name: string,
  share: ShareInput,
  password: ShareProfile['password'] = 'none',
): ShareProfile => ({
  id: `id of ${name}`,
  name,
  share: shareSchema.parse(share),
  password,
})
const site = saved('Site', { kind: 'nfs', server: 'nas', path: '/srv/$x', version: '4.2', extra: 'noatime' })
const team = saved('Team files', { kind: 'cifs', server: 'files', share: 'team', user: 'web' }, 'saved')
const adapt = (name: string, choices: AdaptChoices) =>
  adaptStack(withSupportFiles(corpus(name)), { stack: 'shop', choices, shares: [site, team] })

it('offers saved shares by name and needs no address for them', () => {
  const adapted = adapt('namedVolumes', { 'volumes.db.driver': { way: 'share:id of Site' } })
  expect(adapted.adaptations.find(({ id }) => id === 'volumes.db.driver')).toMatchObject({
    title: 'The volume db is stored on the share Site',
    text: null,
    hint: '',
    ways: [
      { id: 'local' },
      { id: 'share:id of Site', label: 'The network share “Site” (nas:/srv/$x)' },
      { id: 'share:id of Team files', label: 'The network share “Team files” (//files/team)' },
      { id: 'nfs' },
      { id: 'cifs' },
    ],
  })
  expect(stackOf(adapted).volumes).toMatchObject({ db: { driver_opts: shareOptions(site.share) } })
})

it('omits the saved password and names the variable to set', () => {
  const adapted = adapt('namedVolumes', { 'volumes.db.driver': { way: 'share:id of Team files' } })
  expect(dataOf(adapted).volumes.db.driver_opts).toEqual(
    shareOptions(team.share, '${SHARE_PASSWORD_TEAM_FILES}'),
  )
  expect(adapted.adaptations.find(({ id }) => id === 'volumes.db.driver')?.hint).toBe(
    'The saved password for Team files is not written to the file. Set the variable SHARE_PASSWORD_TEAM_FILES to the password. Escape any commas by doubling them.',
  )
})

it('can move a relative bind mount to a saved share', () => {
  const id = 'services.proxy.volumes./usr/share/nginx/html'
  const adapted = adapt('mounts', { [id]: { way: 'share:id of Site' } })
  expect(idsOf(adapted)).toContain(id)
  expect(adapted.adaptations.find((each) => each.id === id)?.title).toMatch(
    /becomes a volume on the share Site$/,
  )
  expect(dataOf(adapted).volumes.html.driver_opts.o).toBe('addr=nas,nfsvers=4.2,rw,hard,noatime')
})

it('falls back to a local volume if the chosen share was deleted', () => {
  const adapted = adapt('namedVolumes', { 'volumes.db.driver': { way: 'share:gone' } })
  expect(dataOf(adapted).volumes.db).toEqual({ driver: 'local' })
})

it('adds nocopy if a project folder becomes an NFS volume', () => {
  const text = 'services:\n  web:\n    image: web\n    volumes: [./data:/data]\n'
  const files = [{ path: 'a.yml', text, encoding: 'utf8' as const }]
  const source = { files, compose: ['a.yml'], env: {}, profiles: [] }
  const adapted = adaptStack(source, {
    stack: 'shop',
    choices: { 'services.web.volumes./data': { way: 'share:id of Site' } },
    shares: [site],
  })
  expect(stackOf(adapted).services).toMatchObject([{ volumes: [{ volume: { nocopy: true } }] }])
})
