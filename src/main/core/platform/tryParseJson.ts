// Lenient JSON parsing for third-party or truncated files.

/** Returns null if the text is not valid JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/** Also accepts comments and trailing commas, as Deno and .NET do. */
export const tryParseJsonc = (text: string): unknown =>
  tryParseJson(
    text
      .replaceAll(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g, '$1')
      .replaceAll(/("(?:[^"\\]|\\.)*")|,(?=\s*[\]}])/g, '$1'),
  )
