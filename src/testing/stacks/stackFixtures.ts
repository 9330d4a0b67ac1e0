// Test factories for stack plans, checks and revisions.
import type {
  ComposeProblem,
  PlanField,
  PlanItem,
  StackCheck,
  StackPlan,
  StackRevision,
  StackSource,
} from '#shared/model/swarm/stack.ts'

const at = '2026-01-01T10:00:00.000Z'

export const field = (overrides: Partial<PlanField> = {}): PlanField => ({
  name: 'image',
  now: 'nginx:1.26',
  after: 'nginx:1.27',
  drift: false,
  ...overrides,
})

export const item = (overrides: Partial<PlanItem> = {}): PlanItem => ({
  kind: 'service',
  name: 'shop_web',
  id: 's1',
  verb: 'update',
  restarts: true,
  tasks: 6,
  fields: [field()],
  fieldCount: 41,
  note: '',
  ...overrides,
})

export const plan = (overrides: Partial<StackPlan> = {}): StackPlan => ({
  id: 'p1',
  connectionId: 'c1',
  stack: 'shop',
  items: [item()],
  findings: [],
  blocked: false,
  prune: false,
  resolveImage: 'always',
  commands: ['docker stack deploy -c docker-compose.yml shop'],
  revision: 3,
  asOf: at,
  ...overrides,
})

export const source = (text = 'services:\n  web:\n    image: nginx\n'): StackSource => ({
  files: [{ path: 'docker-compose.yml', text, encoding: 'utf8' }],
  compose: ['docker-compose.yml'],
  env: {},
  profiles: [],
})

export const problem = (overrides: Partial<ComposeProblem> = {}): ComposeProblem => ({
  severity: 'error',
  code: 'compose.unknownKey',
  message: 'There is no key imagee.',
  hint: 'Did you mean image?',
  path: 'services.web.imagee',
  place: { file: 'docker-compose.yml', line: 3, column: 5, endLine: 3, endColumn: 11 },
  ...overrides,
})

export const check = (overrides: Partial<StackCheck> = {}): StackCheck => ({
  problems: [],
  services: [{ name: 'web', image: 'nginx', place: null }],
  networks: [],
  volumes: [],
  secrets: [],
  configs: [],
  profiles: [],
  variables: [],
  missingFiles: [],
  fitsSwarm: true,
  ...overrides,
})

export const revision = (overrides: Partial<StackRevision> = {}): StackRevision => ({
  id: 'r3',
  stack: 'shop',
  number: 3,
  at,
  who: 'deploy',
  via: 'desktop',
  outcome: 'converged',
  detail: '',
  created: 0,
  updated: 1,
  removed: 0,
  ...overrides,
})
