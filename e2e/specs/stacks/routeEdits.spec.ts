import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

test('the deployment plan points to Traefik mistakes and fixes them', async ({ demo }) => {
  const stack = new StackScreen(demo)
  await demo.goTo('deploy')
  await demo.button(/^Compose file/).click()
  await stack.name.fill('blog')
  await stack.write(`services:
  web:
    image: nginx
    labels:
      traefik.http.routers.blog.rule: Host('blog.test')
      traefik.http.routers.blog.entrypoints: https
      traefik.http.services.blog.loadbalancer.server.port: 80
`)
  await stack.plan()
  const findings = demo.page.locator('[data-code^="plan.route"]')
  await expect(findings).toContainText('line 4')
  await demo.button('Move the labels: blog_web').click()
  await expect(findings).toHaveCount(3)
  for (const edit of [
    'Correct the rule',
    'Set entrypoints to websecure',
    'Add the network',
    'Set network to edge_public',
  ]) {
    await demo.button(`${edit}: blog_web`).click()
    await expect(demo.button(`${edit}: blog_web`)).toBeHidden()
  }
  await stack.expand('web')
  await expect(demo.page.getByText('deploy.labels.traefik.swarm.network')).toBeVisible()
  await expect(findings).toHaveCount(0)
})
