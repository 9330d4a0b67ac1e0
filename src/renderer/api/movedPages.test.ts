import { expect, it } from 'vitest'
import { findMovedUrl } from './movedPages.ts'

it.each([
  ['alerts', 'overview'],
  ['storage/+backups?open=setup', 'backups?open=setup'],
  ['storage/%2Bbackups?restore=shop_db', 'backups?restore=shop_db'],
  ['stacks/%2Btemplates?template=gitea', 'deploy?template=gitea'],
  ['stacks/+new', 'deploy'],
  ['stacks/+new?url=a', 'deploy?url=a'],
  ['services/web/spec', 'services/web/settings?view=json'],
  ['services/web/spec?at=1', 'services/web/settings?view=json&at=1'],
  ['nodes/n1?tab=labels', 'nodes/n1?tab=details'],
  ['nodes/n1?at=1&tab=machine&filter=a', 'nodes/n1?at=1&tab=details&filter=a'],
  ['nodes/n1?tab=spec', 'nodes/n1?tab=details&view=json'],
])('redirects %s to %s', (from, to) => expect(findMovedUrl(`/c/c1/${from}`)).toBe(`/c/c1/${to}`))

it.each(['automation/alerts', 'stacks/alerts', 'storage/backups', 'services/spec', 'stacks/+new?step=edit'])(
  'does not redirect %s',
  (page) => expect(findMovedUrl(`/c/c1/${page}`)).toBeNull(),
)
