import { Readable, Writable } from 'node:stream'

/** The standard streams of a command that runs in the test's process. */
export function fakeStreams(input = '', onOutput: (stream: 'out' | 'err', bytes: Buffer) => void = () => {}) {
  const collect = (stream: 'out' | 'err') =>
    new Writable({
      write: (bytes: Buffer, _, done) => {
        onOutput(stream, bytes)
        done()
      },
    })
  return { stdin: Readable.from([Buffer.from(input)]), stdout: collect('out'), stderr: collect('err') }
}
