// Stores drafts in the secret store, because any part of a draft can contain a password.
import { draftId, type DraftId, type StoredDraft } from '#shared/contract/drafts.ts'
import { AppError } from '#shared/errors.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'

/** The limits apply to one token in one cluster. */
const MAX_DRAFTS = 200
const MAX_TOTAL_CHARS = 30_000_000
const RETENTION_MS = 30 * 24 * 3_600_000

/** The stored value is the time of the last change, followed by the text. */
const TIME_LENGTH = new Date(0).toISOString().length

const ownerOf = ({ connectionId, form, subject }: DraftId, tokenId: string): string =>
  `${owners.drafts(connectionId, tokenId)}${form}:${subject}`

export class DraftStore {
  readonly #secrets: Secrets
  readonly #hasConnection: (id: string) => boolean
  /** The operation that applies each draft, by owner. Operations do not survive a restart. */
  readonly #operations = new Map<string, string>()
  /** Encryption is asynchronous. Without this queue, a slow save could bring back a deleted draft. */
  #queue: Promise<unknown> = Promise.resolve()

  constructor(secrets: Secrets, hasConnection: (id: string) => boolean) {
    this.#secrets = secrets
    this.#hasConnection = hasConnection
  }

  list(connectionId: string, tokenId: string): Promise<DraftId[]> {
    const prefix = owners.drafts(connectionId, tokenId)
    return this.#enqueue(() => {
      this.#removeExpired()
      return this.#secrets.listOwners(prefix).flatMap((owner) => {
        const [form, ...subject] = owner.slice(prefix.length).split(':')
        return draftId.safeParse({ connectionId, form, subject: subject.join(':') }).data ?? []
      })
    })
  }

  get(id: DraftId, tokenId: string): Promise<StoredDraft | null> {
    const owner = ownerOf(id, tokenId)
    return this.#enqueue(() => {
      this.#removeExpired()
      const value = this.#secrets.get(owner)
      if (value === null) return null
      return {
        text: value.slice(TIME_LENGTH),
        operation: this.#operations.get(owner) ?? null,
        savedAt: value.slice(0, TIME_LENGTH),
        isPersistent: this.#secrets.isSaved(owner),
      }
    })
  }

  save(
    { text, operation, ...id }: DraftId & Pick<StoredDraft, 'text' | 'operation'>,
    tokenId: string,
  ): Promise<Pick<StoredDraft, 'savedAt' | 'isPersistent'>> {
    const owner = ownerOf(id, tokenId)
    return this.#enqueue(async () => {
      const others = this.#secrets
        .listOwners(owners.drafts(id.connectionId, tokenId))
        .filter((each) => each !== owner)
      const size = others.reduce((sum, each) => sum + (this.#secrets.get(each)?.length ?? 0), text.length)
      if (others.length >= MAX_DRAFTS || size > MAX_TOTAL_CHARS)
        throw new AppError('input.invalid', 'There is no room for another draft in this cluster.', {
          hint: 'Deploy or discard your other drafts.',
        })
      const savedAt = new Date().toISOString()
      await this.#secrets.save(owner, 0, savedAt + text)
      // Check this last, because the connection can be removed during the encryption.
      if (!this.#hasConnection(id.connectionId)) {
        this.#delete(owner)
        throw new AppError('connection.notFound', 'There is no such connection.')
      }
      if (operation === null) this.#operations.delete(owner)
      else this.#operations.set(owner, operation)
      return { savedAt, isPersistent: this.#secrets.isSaved(owner) }
    })
  }

  remove(id: DraftId, tokenId: string): Promise<void> {
    return this.#enqueue(() => this.#delete(ownerOf(id, tokenId)))
  }

  /** Deletes the drafts that the operation has applied. */
  removeApplied(operation: string): Promise<void> {
    return this.#enqueue(() => {
      for (const [owner, each] of this.#operations) if (each === operation) this.#delete(owner)
    })
  }

  /** Counts the drafts that exist only in memory. */
  countUnsaved(): Promise<number> {
    return this.#enqueue(
      () => this.#secrets.listOwners(owners.drafts()).filter((owner) => !this.#secrets.isSaved(owner)).length,
    )
  }

  /** Resolves when all pending changes are written. */
  flush(): Promise<unknown> {
    return this.#queue
  }

  #removeExpired(): void {
    for (const owner of this.#secrets.listOwners(owners.drafts())) {
      const savedAt = Date.parse(this.#secrets.get(owner)?.slice(0, TIME_LENGTH) ?? '')
      if (Date.now() - savedAt > RETENTION_MS) this.#delete(owner)
    }
  }

  #delete(owner: string): void {
    this.#operations.delete(owner)
    this.#secrets.forgetAll(owner)
  }

  #enqueue<T>(task: () => T | Promise<T>): Promise<T> {
    const result = this.#queue.then(task)
    this.#queue = result.catch(() => {})
    return result
  }
}
