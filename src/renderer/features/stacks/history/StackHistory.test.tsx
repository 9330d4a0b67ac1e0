// Tests the revision list, revision comparison and rollback links.
import { screen, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { accessibilityFindings, renderCluster } from '#testing/renderer/renderCluster.tsx'
import { item, plan, revision, source } from '#testing/stacks/stackFixtures.ts'
import { pairFiles } from './CompareRevisions.tsx'
import { StackHistory } from './StackHistory.tsx'

const sampleRevisions = [
  revision(),
  revision({ id: 'r2', number: 2, outcome: 'rolledBack', detail: 'shop_web did not start.' }),
  revision({ id: 'r1', number: 1, created: 4, updated: 0 }),
]

const renderHistory = (revisions = sampleRevisions) =>
  renderCluster(<StackHistory connectionId="c1" stack="shop" />, {
    answers: {
      'stacks.revisions': () => revisions,
      'stacks.revision': ({ revision: id }: { readonly revision: string }) => ({
        revision: sampleRevisions.find((each) => each.id === id) ?? revision(),
        source: source(`services:\n  web:\n    image: nginx:${id}\n`),
        plan: plan({ items: [item({ name: `shop_of_${id}` })] }),
      }),
      'stacks.compare': () => ({
        items: [item({ name: 'shop_web' }), item({ name: 'shop_db', verb: 'leave', fields: [] })],
        unread: [],
      }),
    },
  })

it('shows the outcome of each revision and disables rollback to the current one', async () => {
  renderHistory()
  const rows = within(await screen.findByRole('table', { name: 'Revisions of shop' })).getAllByRole('row')
  expect(rows).toHaveLength(4)
  expect(rows[2]).toHaveTextContent('2Rolled back1 updated shop_web did not start.')
  expect(rows[3]).toHaveTextContent('4 created')
  expect(screen.getByRole('button', { name: 'Roll back to 3…' })).toHaveAccessibleDescription(
    'This is the current revision. To revert manual changes, redeploy the stack',
  )
  expect(await accessibilityFindings()).toEqual([])
  expect(screen.getByRole('link', { name: 'Roll back to 1…' })).toHaveAttribute(
    'href',
    expect.stringContaining('/stacks/shop/history/r1'),
  )
})

it('compares two revisions by configuration, files and changes made', async () => {
  renderHistory()
  await userEvent.click(await screen.findByRole('button', { name: 'Compare revision 2' }))
  const comparison = within(await screen.findByRole('region', { name: 'Comparison' }))
  expect(await comparison.findByRole('region', { name: 'shop_web' })).toHaveTextContent(
    'FieldRevision 1Revision 2~imagenginx:1.26nginx:1.27',
  )
  expect(comparison.getByText('Unchanged: service db.')).toBeVisible()
  await userEvent.click(comparison.getByRole('radio', { name: 'Files' }))
  expect(
    await comparison.findByRole('textbox', { name: 'docker-compose.yml of revision 1' }),
  ).toHaveTextContent('nginx:r1')
  expect(comparison.getByRole('textbox', { name: 'docker-compose.yml of revision 2' })).toHaveTextContent(
    'nginx:r2',
  )
  await userEvent.click(comparison.getByRole('radio', { name: 'Changes made' }))
  const changes = within(await comparison.findByRole('table', { name: 'Changes made' }))
  expect(changes.getByRole('row', { name: /^of_r2/ })).toHaveTextContent(
    'of_r2 not in this deploy Updateimage',
  )
  expect(changes.getByRole('columnheader', { name: /^Revision 2/ })).toHaveTextContent('Rolled back')
})

it('names the author and commit, and neither compares nor restores unavailable files', async () => {
  const view = renderHistory([
    revision({ author: 'GitHub Actions', via: 'rest', commit: 'abcdef0123456' }),
    revision({ id: 'r2', number: 2, author: 'bob@laptop', filesUnavailable: true }),
    revision({ id: 'r1', number: 1 }),
  ])
  expect(await screen.findByRole('table')).toHaveTextContent(/abcdef0.*GitHub Actions API or CLI/)
  for (const name of ['Compare revision 2', 'Roll back to 2…'])
    expect(screen.getByRole('button', { name })).toHaveAccessibleDescription(/^Only bob@laptop has the files/)
  await userEvent.click(screen.getByRole('button', { name: 'Compare revision 3' }))
  expect(view.inputsOf('stacks.revision')).toMatchObject([{ revision: 'r1' }, { revision: 'r3' }])
})

it('marks the live revision, and disables a rollback whose images are gone', async () => {
  renderHistory([
    revision({ live: 'all', rollbackTo: 1, commit: '247865f0', subject: 'Gift cards', isDirty: true }),
    revision({ id: 'r2', number: 2, outcome: 'failed', live: 'partly' }),
    revision({ id: 'r1', number: 1, isBuildRemoved: true }),
  ])
  const [, live, failed] = await screen.findAllByRole('row')
  expect(live).toHaveTextContent('3LiveRolled back to 1 · 247865f Gift cards (with uncommitted changes)')
  expect(failed).toHaveTextContent('2FailedPartly live')
  expect(screen.getByRole('button', { name: 'Roll back to 1…' })).toHaveAccessibleDescription(/removed/)
})

it('shows an empty state for a stack that was deployed outside Swarmdeck', async () => {
  renderHistory([])
  expect(await screen.findByRole('heading', { name: 'No revisions yet' })).toBeVisible()
  expect(screen.getByRole('link', { name: 'Edit shop' })).toBeVisible()
})

it('lists changed files first', () => {
  const left = {
    ...source('a'),
    files: [...source('a').files, { path: 'x', text: '', encoding: 'utf8' as const }],
  }
  expect(pairFiles(left, source('b')).map(({ path, change }) => [path, change])).toEqual([
    ['docker-compose.yml', 'changed'],
    ['x', 'removed'],
  ])
})
