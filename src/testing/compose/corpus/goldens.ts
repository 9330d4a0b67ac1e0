// Reads the golden files, which hold the requests that the real Docker CLI sent for each sample stack file.
// To regenerate them, run:
//   node src/testing/compose/corpus/goldens.ts [part of a file's name]
// This needs the base systems from `e2e/lab/lab.sh base trixie` and `e2e/lab/lab.sh base sid`.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { z } from 'zod'
import { findCli, type DockerCli } from './dockerCli.ts'
import { record, type Recording, type Recordings } from './recordCliRequests.ts'

const here = fileURLToPath(new URL('.', import.meta.url))
export const folders = ['good', 'stacks'] as const
export const corpusPath = (folder: string, file = ''): string => join(here, folder, file)

/** File names without `.yml`. */
export const corpusFiles = (folder: (typeof folders)[number]): readonly string[] =>
  readdirSync(corpusPath(folder))
    .filter((name) => name.endsWith('.yml'))
    .map((name) => name.slice(0, -'.yml'.length))
    .sort()

export function golden(folder: string, name: string): Recordings {
  return z.custom<Recordings>().parse(JSON.parse(readFileSync(goldenPath(folder, name), 'utf8')))
}

const goldenPath = (folder: string, name: string): string => join(here, 'goldens', folder, `${name}.json`)

/** The three Docker releases that Swarmdeck is tested with, and the expected path of each release's CLI. */
export const releases = [
  { apiVersion: '1.41', path: '/usr/bin/docker' },
  { apiVersion: '1.45', path: '/var/tmp/lab-base-trixie/usr/bin/docker' },
  { apiVersion: '1.51', path: '/var/tmp/lab-base-sid/usr/bin/docker' },
] as const

/** Writes one request per line to keep diffs readable. */
function serialize(recordings: Recordings): string {
  const entries = Object.entries(recordings).map(([version, { requests, ...rest }]) => {
    const lines = requests.map((request) => JSON.stringify(request)).join(',\n')
    return `"${version}":{${JSON.stringify(rest).slice(1, -1)},"requests":[\n${lines}]}`
  })
  return `{${entries.join(',\n')}}\n`
}

async function recordAll(nameFilter: string): Promise<void> {
  const clis: DockerCli[] = []
  for (const { path } of releases) {
    const cli = await findCli(path)
    if (cli === null) throw new Error(`No Docker CLI found at ${path}. Install it with e2e/lab/lab.sh.`)
    clis.push(cli)
  }
  for (const folder of folders) {
    mkdirSync(join(here, 'goldens', folder), { recursive: true })
    for (const name of corpusFiles(folder)) {
      if (!name.includes(nameFilter)) continue
      const recordings: Record<string, Recording> = {}
      for (const [index, { apiVersion }] of releases.entries()) {
        // An older CLI may not support the stack file's format version. In that case, try the next newer CLI.
        for (const cli of clis.slice(index)) {
          const recording = await record(cli, { folder: corpusPath(folder), file: `${name}.yml`, apiVersion })
          recordings[apiVersion] = recording
          if (recording.refused === null) break
        }
      }
      for (const [version, { cli, refused }] of Object.entries(recordings)) {
        process.stdout.write(
          `${folder}/${name} ${version} by ${cli}${refused === null ? '' : `: ${refused}`}\n`,
        )
      }
      writeFileSync(goldenPath(folder, name), serialize(recordings))
    }
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await recordAll(process.argv[2] ?? '')
