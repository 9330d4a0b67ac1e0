import { expect, test } from 'vitest'
import { importRevisions } from './revisionImportExport.ts'
import { createStackStores } from '#testing/stacks/stackStores.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'

const source = {
  files: [{ path: 'a.yml', text: '', encoding: 'utf8' as const }],
  compose: ['a.yml'],
  env: {},
  profiles: [],
}
function exportedRevision(number: number, year: number) {
  const { revision, document } = revisionFixture(number, { source, variables: ['KEY'] })
  const at = `${year}-01-01T00:00:00.000Z`
  return { revision: { ...revision, at }, document, variables: { KEY: `v${number}` }, marks: { id: 'mark' } }
}

test('imports each revision once, with its number, variables and fingerprints', async () => {
  const stacks = createStackStores()
  const all = [exportedRevision(7, 2001), exportedRevision(8, 2002)]
  expect([await importRevisions(stacks, 'swarm', all), await importRevisions(stacks, 'swarm', all)]).toEqual([
    2, 0,
  ])
  expect(stacks.revisions.list('swarm', 'shop').map(({ revision }) => revision.number)).toEqual([8, 7])
  expect([stacks.variables.get('r8', ['KEY']), stacks.marks.get('r8')]).toEqual([
    { KEY: 'v8' },
    { id: 'mark' },
  ])
})

test('imports only revisions that are newer than the host’s last deploy', async () => {
  const stacks = createStackStores()
  const { document } = exportedRevision(0, 2000)
  const local = stacks.revisions.add('swarm', { stack: 'shop', who: 'a rule', via: 'rest', document })
  expect(await importRevisions(stacks, 'swarm', [exportedRevision(7, 2001), exportedRevision(8, 2999)])).toBe(
    1,
  )
  expect(stacks.revisions.list('swarm', 'shop').map(({ revision: { id, number } }) => [id, number])).toEqual([
    ['r8', 2],
    [local.id, 1],
  ])
  expect(stacks.variables.get('r7', ['KEY'])).toBeNull()
})

test('completes a revision that came from a record in the swarm', async () => {
  const stacks = createStackStores()
  const original = exportedRevision(7, 2001)
  const partial = { ...original, document: { ...original.document, withheld: { 'a.env': ['TOKEN'] } } }
  stacks.revisions.merge('swarm', 'shop', [partial, exportedRevision(8, 2002)])
  expect(await importRevisions(stacks, 'swarm', [partial])).toBe(0)
  expect(await importRevisions(stacks, 'swarm', [original])).toBe(1)
  stacks.revisions.merge('swarm', 'shop', [partial])
  expect(stacks.revisions.get('r7')?.document).toEqual(original.document)
  expect([stacks.variables.get('r7', ['KEY']), stacks.marks.get('r7')]).toEqual([
    original.variables,
    original.marks,
  ])
})
