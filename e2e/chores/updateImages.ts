// Updates all images, after one tag was rebuilt and another was never pushed.
import { expect, type Inherited } from '../fixtures/inherited.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

const REGISTRY = 'registry.lab:5000'
const IMAGES = { front: 'site:1', back: 'site:1', docs: 'web:1.0', local: 'unpushed:1' }

export async function updateImages(inherited: Inherited): Promise<void> {
  const sh = (script: string) => inherited.sh('node1', script)
  const tag = (from: string, to: string) =>
    sh(`docker pull -q ${REGISTRY}/${from}; docker tag ${REGISTRY}/${from} ${REGISTRY}/${to}`)
  const push = (from: string) => {
    tag(from, 'site:1')
    return /sha256:\w{64}/.exec(sh(`docker push ${REGISTRY}/site:1`))?.[0] ?? 'no digest'
  }
  const inspect = (name: string, field: string) => sh(`docker service inspect -f '{{${field}}}' blog_${name}`)
  const oldDigest = push('web:1.0')
  tag('web:1.0', 'unpushed:1')
  const services = Object.entries(IMAGES).map(
    ([name, image]) => `
  ${name}:
    image: ${REGISTRY}/${image}
    stop_grace_period: 1s
    deploy: { update_config: { monitor: 1s }, placement: { constraints: [node.role == manager] } }`,
  )
  inherited.deploy('blog', `services:${services.join('')}`)
  const newDigest = push('web:2.0')
  const docsVersion = inspect('docs', '.Version.Index')

  const screen = await inherited.open('services')
  const dialog = new ActionDialog(screen.page)
  for (const name of Object.keys(IMAGES))
    await screen.main
      .getByRole('row', { name: `blog_${name}` })
      .getByRole('checkbox')
      .check()
  await screen.button('Update images…').click()
  const [now, next] = [oldDigest, newDigest].map((digest) => `1 @${digest.slice(7, 14)}`)
  const rows = dialog.root.getByRole('region', { name: 'Affected services' }).getByRole('row')
  await expect(rows.filter({ hasText: 'blog_front' })).toContainText(`${now}${next}`, { timeout: 60_000 })
  await expect(rows.filter({ hasText: 'blog_local' })).toContainText('Could not be looked up')
  await expect(rows.filter({ hasText: 'blog_docs' })).toHaveCount(0)
  await dialog.root.getByRole('button', { name: /3 services$/ }).click()
  await expect(dialog.root).toBeHidden({ timeout: 60_000 })

  for (const name of ['front', 'back']) {
    const running = `docker service ps --no-trunc -f desired-state=running --format '{{.Image}} {{.CurrentState}}' blog_${name}`
    await expect.poll(() => sh(running), { timeout: 120_000 }).toContain(`${newDigest} Running`)
  }
  expect(inspect('docs', '.Version.Index')).toBe(docsVersion)
}
