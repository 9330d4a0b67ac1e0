// Lenient JSON parsing for third-party or truncated files.

/** Returns null if the text is not valid JSON. */
export function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** Also accepts comments and trailing commas, as Deno and .NET do. */
export const jsoncOf = (text: string): unknown =>
  jsonOf(
    text
      .replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g, '$1')
      .replaceAll(/("(?:[^"\\]|\\.)*")|,(?=\s*[\]}])/g, '$1'),
  )
