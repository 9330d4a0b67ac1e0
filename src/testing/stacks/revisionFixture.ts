import type { StackRevision } from '#shared/model/swarm/stack.ts'
import type { StoredRevision } from '../../main/features/stacks/revisions/revisionTable.ts'

export const revisionFixture = (
  number: number,
  document: Partial<StoredRevision['document']> = {},
  outcome: StackRevision['outcome'] = 'converged',
): StoredRevision => ({
  revision: {
    id: `r${number}`,
    stack: 'shop',
    number,
    at: '2026-01-01T00:00:00.000Z',
    who: 'ada',
    via: 'rest',
    outcome,
    detail: '',
    created: 0,
    updated: 0,
    removed: 0,
  },
  document: {
    source: { files: [], compose: [], env: {}, profiles: [] },
    secretFiles: [],
    variables: [],
    plan: null,
    digests: {},
    images: {},
    created: 0,
    updated: 0,
    removed: 0,
    ...document,
  },
})
