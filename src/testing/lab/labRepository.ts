// A temporary Git repository with a one-page app, and helpers to deploy it.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import type { ActionInput, ActionOf } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { formatOperation, type LabApp } from './labApp.ts'

type DeployOverrides = Partial<ActionOf<'app.deploy'>>
type DeployAction = Extract<ActionInput, { kind: 'app.deploy' }>

export interface LabRepository {
  readonly folder: string
  readonly git: (...args: string[]) => string
  /** Commits `page`, which the app then serves at /page.txt. */
  readonly write: (page: string) => void
  /** `files` maps paths to contents. */
  readonly commit: (message: string, files: Readonly<Record<string, string>>) => void
  readonly deployAction: (overrides: DeployOverrides) => Promise<DeployAction>
  /** Deploys the latest commit and expects the deploy to succeed. */
  readonly deploy: (overrides?: DeployOverrides) => Promise<Operation>
  readonly remove: () => void
}

/**
 * @param lab a function that returns the lab, so that the repository can be created before the app has
 * started
 */
export function labRepository(
  app: string,
  lab: () => Pick<LabApp, 'context' | 'runToEnd'> & { readonly app: Pick<LabApp['app'], 'handlers'> },
): LabRepository {
  const folder = mkdtempSync(join(tmpdir(), 'app-'))
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args], {
      cwd: folder,
      encoding: 'utf8',
    })
  git('init', '-q', '-b', 'main')
  const deployAction = async (overrides: DeployOverrides): Promise<DeployAction> => {
    const source = { url: folder, ref: '', path: '', ...overrides.source }
    const { plan, context, commit, subject } = await lab().app.handlers.apps.look(source, lab().context)
    const { type, dockerfile, port } = plan
    return { kind: 'app.deploy', app, context, commit, subject, type, dockerfile, port, ...overrides, source }
  }
  const commit: LabRepository['commit'] = (message, files) => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true })
      writeFileSync(join(folder, name), text)
    }
    git('add', '.')
    git('commit', '-qm', message)
  }
  return {
    folder,
    git,
    write: (page) =>
      commit(page, {
        'page.txt': page,
        // httpd ignores SIGTERM. Without STOPSIGNAL, stopping a task would take the whole grace period.
        Dockerfile:
          'FROM registry.lab:5000/web:1.0\nCOPY page.txt /www/page.txt\nEXPOSE 80\nSTOPSIGNAL SIGKILL\n',
      }),
    commit,
    deployAction,
    deploy: async (overrides = {}) => {
      const done = await lab().runToEnd(await deployAction(overrides), 300_000)
      expect(done.state, formatOperation(done)).toBe('converged')
      return done
    },
    remove: () => rmSync(folder, { recursive: true }),
  }
}
