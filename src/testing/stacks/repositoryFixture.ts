// A real Git repository in a temporary folder, for tests.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'

/** A file's text, that of an executable file, the target of a symbolic link, or null to delete the file. */
type Content = string | { readonly executable: string } | { readonly link: string } | null

export class TestRepository {
  readonly url: string

  constructor(url = mkdtempSync(join(tmpdir(), 'swarmdeck-repository-'))) {
    this.url = url
    mkdirSync(url, { recursive: true })
    if (!existsSync(join(url, '.git'))) this.git('init', '-q', '-b', 'main')
  }

  git(...args: string[]): string {
    const identity = ['-c', 'user.name=mia', '-c', 'user.email=mia@example.com']
    // A spec gives its home folder to the user that runs the app.
    const trust = ['-c', `safe.directory=${this.url}`]
    return execFileSync('git', [...identity, ...trust, '-C', this.url, ...args], { encoding: 'utf8' }).trim()
  }

  /** @returns the commit's id */
  commit(subject: string, files: Readonly<Record<string, Content>> = {}): string {
    for (const [name, content] of Object.entries(files)) {
      const path = join(this.url, name)
      mkdirSync(dirname(path), { recursive: true })
      rmSync(path, { force: true, recursive: true })
      if (typeof content === 'string') writeFileSync(path, content)
      else if (content && 'executable' in content) writeFileSync(path, content.executable, { mode: 0o755 })
      else if (content !== null) symlinkSync(content.link, path)
    }
    this.git('add', '--all')
    this.git('commit', '-q', '--allow-empty', '-m', subject)
    return this.git('rev-parse', 'HEAD')
  }

  /** Replaces the history with one commit of the current files, and deletes the old commits. */
  squash(subject: string): void {
    this.git('reset', '-q', '--hard', this.git('commit-tree', '-m', subject, 'HEAD^{tree}'))
    this.git('update-ref', '-d', 'ORIG_HEAD')
    this.git('reflog', 'expire', '--expire=now', '--all')
    this.git('gc', '-q', '--prune=now')
  }

  remove(): void {
    rmSync(this.url, { recursive: true, force: true })
  }
}
