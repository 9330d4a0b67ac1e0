/** Supports `export`, comments and quotes, but not interpolation. For duplicate names, the last value wins. */
export function parseEnvFile(text: string): ReadonlyArray<readonly [name: string, value: string]> {
  const found = text.split(/\r?\n/).flatMap((line) => {
    const [, name, rest] = /^\s*(?:export\s+)?([^\s=#]+)\s*=\s*(.*?)\s*$/.exec(line) ?? []
    return name === undefined || rest === undefined ? [] : [[name, valueOf(rest)] as const]
  })
  return [...new Map(found)]
}

function valueOf(text: string): string {
  const [, single, double] = /^(?:'([^']*)'|"((?:[^"\\]|\\.)*)")\s*(?:#.*)?$/.exec(text) ?? []
  if (single !== undefined) return single
  if (double !== undefined) return double.replaceAll('\\n', '\n').replaceAll(/\\(.)/g, '$1')
  return text.replace(/\s+#.*$/, '')
}
