import { DatabaseSync } from 'node:sqlite'
import { beforeEach, describe, expect, it } from 'vitest'
import { share } from '#shared/model/data/networkShare.ts'
import { migrate } from '#core/store/migrations.ts'
import { Secrets } from '#core/store/secrets.ts'
import { createShareProfileStore, type ShareProfiles } from './shareProfiles.ts'

const cifs = share.parse({ kind: 'cifs', server: 'files', share: 'team', user: 'web' })
const nfs = share.parse({ kind: 'nfs', server: '10.0.0.5', path: '/srv' })

describe('saved shares', () => {
  let database: DatabaseSync
  let profiles: ShareProfiles
  beforeEach(() => {
    database = new DatabaseSync(':memory:')
    migrate(database)
    const safe = {
      persistent: true,
      reason: null,
      seal: async (secret: string) => Buffer.from(secret).toReversed(),
      open: async (sealed: Uint8Array) => Buffer.from(sealed).toReversed().toString(),
    }
    profiles = createShareProfileStore(database, new Secrets(database, safe, () => {}))
  })

  it('store the password encrypted, and never list it', async () => {
    const saved = await profiles.save({ name: 'Team', share: cifs, password: 'hunter2' })
    expect(saved.password).toBe('saved')
    expect(JSON.stringify(profiles.list())).not.toContain('hunter2')
    expect(JSON.stringify(database.prepare('SELECT * FROM share_profiles').all())).not.toContain('hunter2')
    expect(profiles.password(saved.id)).toBe('hunter2')
  })

  it('keep the password if it is omitted, and delete it if it is empty', async () => {
    const { id } = await profiles.save({ name: 'Team', share: cifs, password: 'hunter2' })
    expect((await profiles.save({ id, name: 'Crew', share: cifs })).password).toBe('saved')
    expect(profiles.password(id)).toBe('hunter2')
    expect((await profiles.save({ id, name: 'Crew', share: cifs, password: '' })).password).toBe('none')
    expect(profiles.password(id)).toBeNull()
  })

  it('copy the password when saved under a new name', async () => {
    const { id } = await profiles.save({ name: 'Team', share: cifs, password: 'hunter2' })
    const crew = await profiles.save({ name: 'Crew', share: cifs, passwordOf: id })
    expect([crew.password, profiles.password(crew.id)]).toEqual(['saved', 'hunter2'])
    profiles.remove(id)
    expect(profiles.password(crew.id)).toBe('hunter2')
  })

  it('must have unique names', async () => {
    await profiles.save({ name: 'Team', share: nfs })
    await expect(profiles.save({ name: 'team', share: nfs })).rejects.toMatchObject({
      code: 'object.name',
      field: 'name',
    })
    expect(profiles.list()).toHaveLength(1)
  })

  it('are removed together with their password', async () => {
    const { id } = await profiles.save({ name: 'Team', share: cifs, password: 'hunter2' })
    profiles.remove(id)
    expect(profiles.list()).toEqual([])
    expect(profiles.password(id)).toBeNull()
    await expect(profiles.save({ id, name: 'Team', share: cifs })).rejects.toMatchObject({
      code: 'engine.notFound',
    })
  })
})
