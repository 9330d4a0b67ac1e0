// The browser host's Folder card. upload.integration.test.ts compares the uploaded files with Git.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { writeFiles } from '#testing/stacks/projectFolder.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const files = {
  'compose.yaml': `services:
  web:
    build: .
    restart: always
    stop_grace_period: 0s
    env_file: [web.env]
    volumes: [./uploads:/site/uploads, ./certs:/certs:ro, ./www:/site/www]
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==node1] } }
`,
  Dockerfile: 'FROM registry.lab:5000/web:1.0\nCOPY title.txt /\n',
  'title.txt': 'first\n',
  'www/index.php': 'code\n',
  '.gitignore': '.venv\n*.env\ncerts\nuploads/*\n!uploads/.gitkeep\n',
  'uploads/.gitkeep': '',
  'uploads/local.txt': 'local\n',
  'web.env': 'GREETING=hello\n',
  'certs/site.pem': 'certificate\n',
  ...Object.fromEntries(Array.from({ length: 600 }, (_, index) => [`.venv/${index}.py`, ''])),
}

test(
  'a checkout is uploaded twice, and then read from its path',
  { tag: ['@lab', '@browser'] },
  async ({ cluster, docker, swarmdeck }) => {
    test.setTimeout(600_000)
    const folder = join(swarmdeck.home, 'notes')
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=Ada', '-c', 'user.email=ada@example.com', ...args], {
        cwd: folder,
        encoding: 'utf8',
      })
    const commit = (changed: Record<string, string>) => {
      writeFiles(folder, changed)
      for (const line of ['init -q', 'add .', 'commit -qm Change']) git(...line.split(' '))
      return git('rev-parse', 'HEAD').slice(0, 7)
    }
    const screen = await cluster.open('deploy')
    const { main, page } = screen
    const stack = new StackScreen(screen)
    const choose = async (item: RegExp) => {
      await screen.goTo('deploy')
      await screen.button(/^Folder/).click()
      await page.getByRole('menuitem', { name: item }).click()
    }
    const upload = async () => {
      const chooser = page.waitForEvent('filechooser')
      await choose(/^Upload/)
      await (await chooser).setFiles(folder)
    }
    const deploy = async (version: string, remedy?: string) => {
      await expect(stack.name).toHaveValue('notes')
      await screen.button('Review and deploy').click()
      if (remedy) await screen.button(remedy).click()
      await expect(stack.summary).toBeVisible()
      await stack.deploy('notes')
      await expect(stack.outcome).not.toHaveAttribute('data-state', 'running', { timeout: 120_000 })
      await expect(stack.outcome, await main.innerText()).toHaveAttribute('data-state', 'converged')
      await screen.goTo('stacks/notes')
      await expect(screen.region('Version')).toContainText(`Live · ${version}`)
      const id = await docker('node1', 'ps', '-qlf', 'name=notes_web')
      const script =
        'echo $GREETING; cat /title.txt /certs/site.pem; ls /site/uploads /site/www; touch /site/uploads/cat.jpg'
      return (await docker('node1', 'exec', id, 'sh', '-c', script)).split(/\s+/).join(' ')
    }

    const first = commit(files)
    await upload()
    expect(await deploy(`${first} (uploaded`)).toBe(
      'hello first certificate /site/uploads: /site/www: index.php',
    )

    const second = commit({ 'title.txt': 'second\n', 'www/new.php': '' })
    await screen.goTo('deploy')
    await expect(screen.region('Templates')).toBeVisible()
    await stack.drop(folder)
    expect(await deploy(`${second} (uploaded`)).toBe(
      'hello second certificate /site/uploads: cat.jpg /site/www: index.php new.php',
    )

    writeFiles(folder, { '.gitignore': '' })
    await upload()
    await expect(main.getByRole('alert')).toContainText('path on the host')

    const third = commit({ '.gitignore': files['.gitignore'], 'title.txt': 'third\n' })
    await choose(/path/)
    await expect(main.getByRole('textbox', { name: 'Search or paste' })).toBeFocused()
    await page.keyboard.type(`${folder}\n`)
    expect(await deploy(`${third} Change`, 'Plan the replacement')).toBe(
      'hello third certificate /site/uploads: cat.jpg /site/www: index.php new.php',
    )
  },
)
