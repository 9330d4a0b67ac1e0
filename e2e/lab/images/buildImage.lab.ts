// Builds images on the test swarm and pushes them to its local registry.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { hasLab, labScript } from '#testing/lab/labMachines.ts'
import { labApp, formatOperation, type LabApp } from '#testing/lab/labApp.ts'

describe.skipIf(!hasLab)('building an image, on the lab', () => {
  let lab: LabApp
  beforeAll(async () => {
    lab = await labApp([1])
  })
  afterAll(async () => {
    await lab?.close()
  })
  const createContext = async (files: Record<string, string>) => {
    const all = Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const }))
    return (await lab.app.handlers.builds.hold({ origin: { kind: 'files', files: all } }, lab.context)).id
  }
  const image = `registry.lab:5000/built:${Date.now()}`

  it('builds, pushes and reports a digest that other nodes can pull', async () => {
    const contextId = await createContext({
      Dockerfile:
        'FROM registry.lab:5000/web:1.0\nARG WORD\nCOPY . /built/\nRUN echo "said $WORD" > /built/word && ls /built\n',
      '.dockerignore': 'page.txt\n',
      'Dockerfile.dockerignore': 'secret*\n!secret-not.txt\n',
      'page.txt': 'a page',
      'secret.txt': 'never',
      'secret-not.txt': 'yes',
      [`deep/${'long-name-'.repeat(14)}.txt`]: 'long',
    })
    const done = await lab.runToEnd(
      { kind: 'image.build', context: contextId, image, args: { WORD: 'it$1' } },
      120_000,
    )
    expect(done.state, formatOperation(done)).toBe('converged')
    const digest = /sha256:[0-9a-f]{64}/.exec(done.detail)?.[0] ?? ''
    expect(done.detail).toContain(`${image}@${digest}`)
    expect(formatOperation(done)).toContain('[3/3] RUN')
    // The build argument's value must not be recorded in the operation. The log is not checked, because
    // BuildKit expands build arguments in step names, as it does for the Docker CLI.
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

  it('reports the failed step and logs its output', async () => {
    const contextId = await createContext({
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nRUN echo before it breaks; exit 7\n',
    })
    const done = await lab.runToEnd({ kind: 'image.build', context: contextId, image, push: false })
    expect(done.state).toBe('failed')
    expect(done.error).toMatchObject({
      code: 'build.failed',
      message: expect.stringMatching(
        /^Step 2\/2 \(RUN echo before it breaks; exit 7\) failed with exit code 7: before it breaks/,
      ),
    })
    expect(formatOperation(done)).toContain('before it breaks')
  })

  it('passes a build secret to its step without recording it', async () => {
    const contextId = await createContext({
      Dockerfile:
        'FROM registry.lab:5000/web:1.0\nRUN --mount=type=secret,id=token wc -c < /run/secrets/token > /size\n',
    })
    const secrets = { token: 'hush hush' }
    const done = await lab.runToEnd({ kind: 'image.build', context: contextId, image, secrets }, 120_000)
    expect(done.state, formatOperation(done)).toBe('converged')
    expect(JSON.stringify(done)).not.toContain('hush')
    expect(
      labScript('exec', 'node1', 'docker', 'run', '--rm', '--entrypoint', 'cat', image, '/size').trim(),
    ).toBe('9')
  })

  it('reports a Dockerfile syntax error as a failed build', async () => {
    const contextId = await createContext({ Dockerfile: 'FROM registry.lab:5000/web:1.0\nRUNN x\n' })
    const done = await lab.runToEnd({ kind: 'image.build', context: contextId, image })
    expect(done.error).toMatchObject({ code: 'build.failed' })
  })

  it('reports a failed push, and that the image was still built', async () => {
    const contextId = await createContext({ Dockerfile: 'FROM registry.lab:5000/web:1.0\n' })
    const done = await lab.runToEnd(
      { kind: 'image.build', context: contextId, image: 'registry.lab:5999/built:1' },
      120_000,
    )
    expect(done.error, formatOperation(done)).toMatchObject({
      code: 'registry.unreachable',
      message: expect.stringContaining('is on the connected Docker host only'),
    })
  })

  it('can be stopped during a step', async () => {
    const contextId = await createContext({
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nRUN echo begun && sleep 300\n',
    })
    const started = await lab.run({ kind: 'image.build', context: contextId, image })
    await lab.until(started, (now) => formatOperation(now).includes('begun'))
    expect((await lab.stop(started)).state).toBe('stopped')
  })

  it('rejects a missing Dockerfile and lists the available ones', async () => {
    const contextId = await createContext({ 'docker/Dockerfile.web': 'FROM scratch\n' })
    await expect(lab.run({ kind: 'image.build', context: contextId, image })).rejects.toMatchObject({
      code: 'input.invalid',
      hint: expect.stringContaining('docker/Dockerfile.web'),
    })
  })
})
