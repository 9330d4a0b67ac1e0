// Detects Java apps that Maven or Gradle builds into a single jar.
import { lines, runInstruction, cmdInstruction, type AppFolder, type Detect } from './detectorHelpers.ts'

/** LTS releases. Each one can also build code for older releases. */
const releases = ['25', '21', '17', '11', '8'] as const

export const java: Detect = async (folder, overrides) => {
  const tool = (await detectMaven(folder)) ?? (await detectGradle(folder))
  if (tool === null) return null
  const version =
    overrides.version ?? releases.findLast((each) => Number(each) >= tool.release) ?? releases[0]
  const build = overrides.build || tool.build
  const port = overrides.port ?? 8080
  const start = overrides.start || 'java -jar app.jar'
  return {
    title: tool.title,
    version,
    port,
    build,
    start,
    takes: ['version', 'build', 'start'],
    dockerfile: lines(
      `FROM ${tool.image(version)} AS build`,
      'WORKDIR /src',
      'COPY . .',
      runInstruction(build, tool.cache),
      // The largest jar is the one that bundles the dependencies.
      `RUN mv "$(ls -S ${tool.jars} | head -n 1)" /app.jar`,
      `FROM eclipse-temurin:${version}-jre`,
      'WORKDIR /app',
      'COPY --from=build /app.jar ./',
      `ENV PORT=${port} SERVER_PORT=${port}`,
      `EXPOSE ${port}`,
      cmdInstruction(start),
    ),
    because: tool.because,
  }
}

interface BuildTool {
  readonly title: string
  /** The Java release that the project targets. */
  readonly release: number
  readonly image: (version: string) => string
  readonly build: string
  readonly cache: string
  /** Shell glob for the built jars. */
  readonly jars: string
  readonly because: string
}

function detectFramework(text: string): { readonly title: string; readonly needsUberJar?: true } {
  if (/spring-?boot/i.test(text)) return { title: 'Spring Boot' }
  if (/quarkus/i.test(text)) return { title: 'Quarkus', needsUberJar: true }
  return { title: /ktor/i.test(text) ? 'Ktor' : 'Java' }
}

/** Reads the target Java release from a build file (`1.8` means Java 8). Defaults to 17. */
const findRelease = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 17)

async function detectMaven({ paths, read }: AppFolder): Promise<BuildTool | null> {
  const root = await read('pom.xml')
  if (root === null) return null
  const modules = await Promise.all(
    [...paths]
      .filter((path) => /^[\w./-]+\/pom\.xml$/.test(path))
      .map(async (path) => [path.slice(0, -'/pom.xml'.length), (await read(path)) ?? ''] as const),
  )
  const all = [root, ...modules.map(([, text]) => text)].join('\n')
  const isApp = (text: string): boolean =>
    /<artifactId>(?:spring-boot-maven-plugin|quarkus-maven-plugin|maven-shade-plugin|maven-assembly-plugin)</.test(
      text,
    ) && !/<packaging>pom</.test(text)
  const module = /<modules>/.test(root) ? modules.find(([, text]) => isApp(text))?.[0] : undefined
  const { title, needsUberJar } = detectFramework(all)
  const moduleFlags = module === undefined ? '' : ` -pl ${module} -am`
  const uberJarFlag = needsUberJar ? ' -Dquarkus.package.jar.type=uber-jar' : ''
  return {
    title,
    release: findRelease(
      all,
      /<(?:java\.version|maven\.compiler\.release|maven\.compiler\.source|release|source)>(?:1\.)?(\d+)/,
    ),
    image: (version) => `maven:3-eclipse-temurin-${version}`,
    build: `mvn -B -DskipTests${uberJarFlag}${moduleFlags} package`,
    cache: '/root/.m2',
    jars: `${module === undefined ? '' : `${module}/`}target/*.?ar`,
    because: module === undefined ? 'pom.xml' : `pom.xml (module ${module})`,
  }
}

async function detectGradle({ paths, read }: AppFolder): Promise<BuildTool | null> {
  const files = [...paths].filter((path) => /^(?:[\w.-]+\/){0,2}build\.gradle(?:\.kts)?$/.test(path))
  const hasWrapper = paths.has('gradlew')
  if (files.length === 0 && !hasWrapper) return null
  const texts = await Promise.all(files.map(async (path) => [path, (await read(path)) ?? ''] as const))
  const all = texts.map(([, text]) => text).join('\n')
  const tasks = [
    [/org\.springframework\.boot/, 'bootJar'],
    [/io\.ktor\.plugin/, 'buildFatJar'],
    [/shadow/, 'shadowJar'],
  ] as const
  const task = tasks.find(([plugin]) => plugin.test(all))
  const inModule = texts.find(
    ([path, text]) => path.includes('/') && task?.[0].test(text) && !/apply false/.test(text),
  )?.[0]
  const module = inModule?.slice(0, inModule.lastIndexOf('/'))
  const name = task?.[1] ?? 'assemble'
  const target = module === undefined ? name : `:${module.replaceAll('/', ':')}:${name}`
  return {
    title: detectFramework(all).title,
    release: findRelease(
      all,
      /(?:JavaLanguageVersion\.of\(|JavaVersion\.VERSION_(?:1_)?|jvmToolchain\(|sourceCompatibility\s*=\s*['"]?(?:1\.)?)(\d+)/,
    ),
    image: (version) =>
      // Java 25 and later need Gradle 9, because Gradle 8 supports only versions up to Java 24.
      hasWrapper
        ? `eclipse-temurin:${version}-jdk`
        : `gradle:${Number.parseInt(version, 10) < 25 ? 8 : 9}-jdk${version}`,
    build: `${hasWrapper ? 'sh ./gradlew' : 'gradle'} --no-daemon ${target}`,
    cache: hasWrapper ? '/root/.gradle' : '/home/gradle/.gradle',
    jars: `${module === undefined ? '' : `${module}/`}build/libs/*.jar`,
    because: module === undefined ? (hasWrapper ? 'gradlew' : 'build.gradle') : `${module}/build.gradle`,
  }
}
