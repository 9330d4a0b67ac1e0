// Creates an app on the demo swarm from a local repository.
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/swarmdeck.ts'

test('builds and runs an app from only a repository path', async ({ swarmdeck }) => {
  const repository = join(swarmdeck.home, 'returns')
  mkdirSync(repository)
  writeFileSync(join(repository, 'package.json'), '{ "scripts": { "start": "node server.js" } }')
  writeFileSync(join(repository, '.env.example'), 'GREETING=hello\nAPI_KEY=\n')
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=mia', '-c', 'user.email=mia@example.com', ...args], {
      cwd: repository,
    })
  git('init', '-q')
  git('add', '--all')
  git('commit', '-q', '-m', 'Print return labels')

  const page = await swarmdeck.open()
  await page.getByRole('button', { name: 'Open the demo swarm' }).click()
  await page.getByRole('link', { name: 'Apps' }).click()
  await page.getByRole('link', { name: 'New app' }).click()
  await page.getByRole('textbox', { name: 'Repository' }).fill(repository)
  await expect(page.getByText('Print return labels')).toBeVisible()
  const create = page.getByRole('button', { name: 'Create returns' })
  await expect(create).toHaveAccessibleDescription(/API_KEY/)
  await page.getByRole('button', { name: 'Omit variable' }).click()
  await expect(page.getByRole('list', { name: 'What will happen' })).toContainText('3 tasks')
  await create.click()

  await expect(page.getByRole('log', { name: 'Build log' })).toContainText('npm ci')
  await expect(page.getByRole('list', { name: 'Versions' })).toContainText('Live')
  await expect(page.getByText('GREETING')).toBeVisible()

  const replicas = page.getByRole('region', { name: 'Replicas' })
  await replicas.getByRole('button', { name: 'Scale…' }).click()
  await page.getByRole('textbox', { name: 'Replicas' }).fill('4')
  await page.getByRole('button', { name: 'Scale returns' }).click()
  await expect(replicas).toContainText('4/4')
  await page.getByRole('navigation', { name: 'App pages' }).getByRole('link', { name: 'Logs' }).click()
  await expect(page.getByRole('region', { name: 'Logs', exact: true })).toContainText('returns.4')
})
