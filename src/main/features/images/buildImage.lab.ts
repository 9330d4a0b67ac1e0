// Images built on the lab's engines and pushed to its registry.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, labScript } from '../../../testing/lab/labMachines.ts'
import { labApp, told, type LabApp } from '../../../testing/lab/labApp.ts'

describe.skipIf(!hasLab)('building an image, on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp([1])
  })
  afterAll(async () => {
    await lab?.close()
  })
  const context = async (files: Record<string, string>) => {
    const all = Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const }))
    return (await lab.app.handlers.builds.hold({ origin: { kind: 'files', files: all } }, lab.context)).id
  }
  const image = `registry.lab:5000/built:${Date.now()}`

  it('builds on the engine, pushes, and tells the digest that others can pull', async () => {
    const held = await context({
      Dockerfile:
        'FROM registry.lab:5000/web:1.0\nARG WORD\nCOPY . /built/\nRUN echo "said $WORD" > /built/word && ls /built\n',
      '.dockerignore': 'page.txt\n',
      'Dockerfile.dockerignore': 'secret*\n!secret-not.txt\n',
      'page.txt': 'a page',
      'secret.txt': 'never',
      'secret-not.txt': 'yes',
      [`deep/${'long-name-'.repeat(14)}.txt`]: 'long',
    })
    const done = await lab.ended(
      { kind: 'image.build', context: held, image, args: { WORD: 'it$1' } },
      120_000,
    )
    expect(done.state, told(done)).toBe('converged')
    const digest = /sha256:[0-9a-f]{64}/.exec(done.detail)?.[0] ?? ''
    expect(done.detail).toContain(`${image}@${digest}`)
    expect(told(done)).toContain('[3/3] RUN')
    // BuildKit itself names steps with their arguments, in the log that docker shows, too
    expect(JSON.stringify([done.action, done.commands, done.title])).not.toContain('it$1')
    expect(
      labScript(
        'exec',
        'node2',
        'docker',
        'run',
        '--rm',
        '--entrypoint',
        'sh',
        `registry.lab:5000/built@${digest}`,
        '-c',
        'cat /built/word; ls /built /built/deep',
      ).trim(),
    ).toMatch(/^said it\$1/)
    const listed = labScript(
      'exec',
      'node2',
      'docker',
      'run',
      '--rm',
      '--entrypoint',
      'ls',
      `registry.lab:5000/built@${digest}`,
      '-R',
      '/built',
    )
    expect(listed).toContain('secret-not.txt')
    expect(listed).toContain(`${'long-name-'.repeat(14)}.txt`)
    expect(listed).not.toMatch(/secret\.txt/)
  })

  it('names the step that failed, and what it printed is in the log', async () => {
    const held = await context({
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nRUN echo before it breaks; exit 7\n',
    })
    const done = await lab.ended({ kind: 'image.build', context: held, image, push: false })
    expect(done.state).toBe('failed')
    expect(done.error).toMatchObject({
      code: 'build.failed',
      message: expect.stringMatching(
        /^Step 2\/2 \(RUN echo before it breaks; exit 7\) failed with exit code 7: before it breaks/,
      ),
    })
    expect(told(done)).toContain('before it breaks')
  })

  it('gives a build secret to the step that asks for it, and leaves it nowhere', async () => {
    const held = await context({
      Dockerfile:
        'FROM registry.lab:5000/web:1.0\nRUN --mount=type=secret,id=token wc -c < /run/secrets/token > /size\n',
    })
    const secrets = { token: 'hush hush' }
    const done = await lab.ended({ kind: 'image.build', context: held, image, secrets }, 120_000)
    expect(done.state, told(done)).toBe('converged')
    expect(JSON.stringify(done)).not.toContain('hush')
    expect(
      labScript('exec', 'node1', 'docker', 'run', '--rm', '--entrypoint', 'cat', image, '/size').trim(),
    ).toBe('9')
  })

  it('a Dockerfile that is wrong as such is a failed build too', async () => {
    const held = await context({ Dockerfile: 'FROM registry.lab:5000/web:1.0\nRUNN x\n' })
    const done = await lab.ended({ kind: 'image.build', context: held, image })
    expect(done.error).toMatchObject({ code: 'build.failed' })
  })

  it('a push that nobody takes says so, and that the image is there', async () => {
    const held = await context({ Dockerfile: 'FROM registry.lab:5000/web:1.0\n' })
    const done = await lab.ended(
      { kind: 'image.build', context: held, image: 'registry.lab:5999/built:1' },
      120_000,
    )
    expect(done.error, told(done)).toMatchObject({
      code: 'registry.unreachable',
      message: expect.stringContaining('is on the connected engine only'),
    })
  })

  it('is stopped in the middle of a step', async () => {
    const held = await context({
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nRUN echo begun && sleep 300\n',
    })
    const begun = await lab.run({ kind: 'image.build', context: held, image })
    await lab.until(begun, (now) => told(now).includes('begun'))
    expect((await lab.stop(begun)).state).toBe('stopped')
  })

  it('refuses a Dockerfile that is not there, and names those that are', async () => {
    const held = await context({ 'docker/Dockerfile.web': 'FROM scratch\n' })
    await expect(lab.run({ kind: 'image.build', context: held, image })).rejects.toMatchObject({
      code: 'input.invalid',
      hint: expect.stringContaining('docker/Dockerfile.web'),
    })
  })
})
