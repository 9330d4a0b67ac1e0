import type { StackRevision } from '../../shared/model/stack.ts'
import type { KeptRevision } from '../../main/features/stacks/revisionTable.ts'

export const revisionFixture = (
  number: number,
  document: Partial<KeptRevision['document']> = {},
  outcome: StackRevision['outcome'] = 'converged',
): KeptRevision => ({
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
