import { expect, test } from '../../fixtures/cluster.ts'

const IMAGE = 'registry.lab:5000/web:1.0'

test(
  'a restart shows as an update, and a timer shows its next run',
  { tag: '@lab' },
  async ({ cluster, docker }) => {
    const create = (name: string, seconds: string, ...flags: string[]) =>
      docker(
        'node1',
        'service',
        'create',
        '-d',
        '--name',
        name,
        ...flags,
        '--entrypoint=sleep',
        IMAGE,
        seconds,
      )
    await create('worker', '9999')
    await create('cleanup', '1', '--restart-delay=24h')
    const screen = await cluster.open('services/cleanup')
    const restart = async (name: string, effect: string) => {
      await screen.goTo(`services/${name}`)
      await screen.button('Restart…').click()
      await expect(screen.dialog).toContainText(effect)
      await screen.dialog.getByRole('button', { name: `Restart ${name}` }).click()
      await expect(screen.dialog).toBeHidden()
      await screen.go('Services')
    }
    await expect(screen.fact('Replicas')).toHaveText('Runs in 24 h')
    const alarms = await screen.page.evaluateHandle(() => {
      const seen = new Set<string>()
      new MutationObserver(() => {
        for (const [text] of document.body.innerText.matchAll(/\b(?:Down|Paused|Degraded|\d problems?)\b/g))
          seen.add(text)
      }).observe(document.body, { subtree: true, childList: true, characterData: true })
      return seen
    })
    await restart('cleanup', 'will run again now')
    await screen.operations.expectDone('Restarting cleanup')

    // A younger task is still within its start grace period.
    await screen.page.waitForTimeout(30_000)
    await restart('worker', '1 task will restart')
    await expect(screen.main.getByRole('row', { name: /worker/ })).toContainText(/Updating.*0\/1/)
    await screen.operations.expectDone('Restarting worker')
    await expect(screen.main.getByRole('row', { name: /cleanup/ })).toContainText('Waiting')
    expect(await alarms.evaluate((seen) => [...seen])).toEqual([])
  },
)
