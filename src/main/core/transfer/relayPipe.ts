// Pipes data through Swarmdeck. Each leg is compressed if the node has a CLI and is connected over SSH.
import { StringDecoder } from 'node:string_decoder'
import { execStream } from '../docker/containerExec.ts'
import type { Host } from '../hosts/host.ts'
import { batchChunks, compressStream, decompressStream, gunzipStream, gzipStream } from './compression.ts'
import { COMPRESS_COMMANDS } from './compressOnNode.ts'
import { brokenPipeError, printInput, ScriptReports, toNodeCommand, type NodeCli } from './nodeCli.ts'
import type { CommandExit, PipeCommand, PipeOptions, PipeResult } from './pipe.ts'

export interface RelayEnd {
  readonly host: Host
  readonly cli: NodeCli | null
  readonly command: PipeCommand
}

export async function relayPipe(
  source: RelayEnd,
  target: RelayEnd,
  options: PipeOptions,
): Promise<PipeResult> {
  const { signal, onBytes } = options
  let sourceExit: CommandExit = { code: null, stderr: '' }
  let bytes = 0
  async function* data(): AsyncGenerator<Uint8Array> {
    if (target.command.input !== undefined) yield target.command.input
    const output = read(source, signal)
    let next = await output.next()
    for (; next.done !== true; next = await output.next()) {
      bytes += next.value.length
      onBytes?.(next.value.length)
      yield next.value
    }
    sourceExit = next.value
  }
  const { isCutOff, ...targetExit } = await write(target, data(), options)
  return { source: isCutOff ? { ...sourceExit, code: null } : sourceExit, target: targetExit, bytes }
}

async function* read(end: RelayEnd, signal: AbortSignal): AsyncGenerator<Uint8Array, CommandExit> {
  const { host, cli, command } = end
  if (cli === null || host.overSsh !== true) {
    async function* input(): AsyncGenerator<Uint8Array> {
      if (command.input !== undefined) yield command.input
    }
    return yield* await exec(end, input(), signal)
  }
  const reports = new ScriptReports()
  const script = `${reports.define(toNodeCommand(command))}
${printInput(command.input)} | run | ${COMPRESS_COMMANDS[cli.hasZstd ? 'zstd' : 'gzip']}`
  const compressed = cli.shell.bytes(script, reports.toShellOptions(cli, signal))
  yield* (cli.hasZstd ? decompressStream : gunzipStream)(batchChunks(compressed), signal)
  if (reports.exit.code === null) throw brokenPipeError(reports.exit.stderr)
  return reports.exit
}

async function write(
  end: RelayEnd,
  data: AsyncIterable<Uint8Array>,
  { signal, onOutput }: PipeOptions,
): Promise<CommandExit & { readonly isCutOff?: boolean }> {
  const { host, cli, command } = end
  if (cli === null || host.overSsh !== true) {
    const output = await exec(end, data, signal)
    const decoder = new StringDecoder()
    let next = await output.next()
    for (; next.done !== true; next = await output.next()) onOutput?.(decoder.write(next.value))
    return next.value
  }
  const reports = new ScriptReports()
  const script = `${reports.define(toNodeCommand(command))}
{ ${cli.hasZstd ? 'zstd -q' : 'gzip'} -d -c; report copy $?; } | run`
  const input = (cli.hasZstd ? compressStream : gzipStream)(data, signal)
  await cli.shell.run(script, { ...reports.toShellOptions(cli, signal, onOutput), input })
  if (reports.exit.code === null) throw brokenPipeError(reports.exit.stderr)
  return { ...reports.exit, isCutOff: reports.get('copy') !== 0 }
}

async function exec(
  { host, command: { container, command, ...options } }: RelayEnd,
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<AsyncGenerator<Buffer, CommandExit>> {
  return execStream(await host.engine(signal), container, command, { ...options, input, signal })
}
