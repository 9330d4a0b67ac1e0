// JSON that may be none: files that others write, or that were cut.

/** What a text says as JSON; null where it is none. */
export function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** The same for JSON with comments and commas at the ends of lists, as Deno and .NET read it. */
export const jsoncOf = (text: string): unknown =>
  jsonOf(
    text
      .replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g, '$1')
      .replaceAll(/("(?:[^"\\]|\\.)*")|,(?=\s*[\]}])/g, '$1'),
  )
