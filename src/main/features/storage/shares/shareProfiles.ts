// Stores the settings of saved network shares. Passwords are encrypted and stored separately. They are sent
// only to Docker, as mount options.
import { randomUUID } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { share, type Share, type ShareProfile } from '#shared/model/data/networkShare.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'

export interface ShareProfiles {
  list(): ShareProfile[]
  /**
   * Omit `password` to keep the stored password, or pass an empty string to delete it. `passwordOf` is the ID
   * of a profile whose password is copied to a new profile.
   * Throws AppError `object.name` if the name is taken, or `engine.notFound` for an unknown
   * `id`.
   */
  save(input: {
    readonly id?: string | undefined
    readonly name: string
    readonly share: Share
    readonly password?: string | undefined
    readonly passwordOf?: string | undefined
  }): Promise<ShareProfile>
  remove(id: string): void
  password(id: string): string | null
}

const row = z.object({ id: z.string(), name: z.string(), document: z.string() })
const document = z.object({ share, hasPassword: z.boolean() })

export function createShareProfileStore(database: DatabaseSync, secrets: Secrets): ShareProfiles {
  const readRows = (): Array<z.infer<typeof row>> =>
    withStoreErrors('read the shares', () =>
      database
        .prepare('SELECT id, name, document FROM share_profiles ORDER BY name COLLATE NOCASE')
        .all()
        .map((each) => row.parse(each)),
    )
  const toProfile = ({ id, name, document: text }: z.infer<typeof row>): ShareProfile => {
    const { share: storedShare, hasPassword } = document.parse(JSON.parse(text))
    const isStored = secrets.get(owners.share(id)) !== null
    const password = !hasPassword ? 'none' : !isStored ? 'missing' : secrets.persistent ? 'saved' : 'session'
    return { id, name, share: storedShare, password }
  }
  return {
    list: () => readRows().map(toProfile),
    save: async ({ id: requestedId, name, share: newShare, password, passwordOf }) => {
      const existing = readRows()
      const before = existing.find(({ id }) => id === requestedId)
      if (requestedId !== undefined && before === undefined)
        throw new AppError('engine.notFound', 'This share has been removed.')
      if (existing.some((each) => each.id !== requestedId && each.name.toLowerCase() === name.toLowerCase()))
        throw new AppError('object.name', `A share named ${name} already exists.`, { field: 'name' })
      const id = requestedId ?? randomUUID()
      const source = before ?? existing.find((each) => each.id === passwordOf)
      const hadPassword = source !== undefined && toProfile(source).password !== 'none'
      const usesPassword = newShare.kind === 'cifs' && newShare.user !== ''
      const hasPassword = usesPassword && (password === undefined ? hadPassword : password !== '')
      const text = JSON.stringify({ share: newShare, hasPassword })
      withStoreErrors('save the share', () =>
        database
          .prepare(
            'INSERT INTO share_profiles (id, name, document) VALUES (?, ?, ?) ON CONFLICT (id) DO UPDATE SET name = excluded.name, document = excluded.document',
          )
          .run(id, name, text),
      )
      if (!hasPassword) secrets.forgetAll(owners.share(id))
      else if (password !== undefined) await secrets.save(owners.share(id), 0, password)
      else if (source !== undefined && source.id !== id)
        secrets.copy(owners.share(source.id), owners.share(id))
      return toProfile({ id, name, document: text })
    },
    remove: (id) => {
      withStoreErrors('remove the share', () =>
        database.prepare('DELETE FROM share_profiles WHERE id = ?').run(id),
      )
      secrets.forgetAll(owners.share(id))
    },
    password: (id) => secrets.get(owners.share(id)),
  }
}
