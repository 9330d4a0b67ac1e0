// The expected position, code and message of each error in the malformed files in this folder.

type Expected = readonly [place: string, code: string, sentence: string]

export const expectedErrors: Readonly<Record<string, readonly Expected[]>> = {
  aliasCycle: [['3:6', 'compose.cycle', 'The anchor &a contains itself.']],
  at: [['5:11', 'compose.yaml', 'A value cannot start with this character.']],
  backtick: [['5:11', 'compose.yaml', 'A value cannot start with this character.']],
  badEscape: [['5:12', 'compose.yaml', 'This escape sequence is not valid in double quotes.']],
  badIndent: [['5:1', 'compose.yaml', 'The indentation does not match the lines above.']],
  bindNoSource: [['6:9', 'compose.mount', 'The bind mount has no source.']],
  byteOrderMark: [['5:5', 'compose.unknownKey', 'Unknown key por in services.web.']],
  capitalKey: [['4:5', 'compose.unknownKey', 'Unknown key Image in services.web.']],
  commandQuote: [['5:14', 'compose.command', 'command has an unclosed quote or ends with a backslash.']],
  configUndefined: [['6:9', 'compose.undefined', 'The config site is not declared in this file.']],
  constraintMap: [['8:13', 'compose.type', 'constraints[0] must be a string, but is a mapping.']],
  cpusNumber: [['8:17', 'compose.type', 'cpus must be a string, but is the number 0.5.']],
  crlf: [['5:5', 'compose.unknownKey', 'Unknown key por in services.web.']],
  dependsOnMap: [
    [
      '6:7',
      'compose.notForSwarm',
      'This form of depends_on is only for Docker Compose. Swarm does not support it.',
    ],
  ],
  dollar: [['5:24', 'compose.variable', '$(date) is not a valid variable reference.']],
  duplicateKey: [['5:5', 'compose.duplicateKey', 'The key image is defined twice.']],
  duplicateMerge: [['6:5', 'compose.duplicateKey', 'The key << is defined twice.']],
  duplicateService: [['5:3', 'compose.duplicateKey', 'The key web is defined twice.']],
  duration: [['5:24', 'compose.duration', 'stop_grace_period is not a valid duration: “10 seconds”.']],
  durationNumber: [
    ['6:17', 'compose.type', 'interval must be a duration such as 1m30s, but is the number 10.'],
  ],
  empty: [['1:1', 'compose.empty', 'The file is empty.']],
  envFileMissing: [['5:15', 'compose.fileMissing', 'The file nowhere.env was not found.']],
  envFlag: [['6:14', 'compose.type', 'DEBUG must be a string, a number or null, but is true.']],
  envNested: [['7:9', 'compose.type', 'A must be a string, a number or null, but is a mapping.']],
  envTwice: [['7:9', 'compose.duplicate', 'environment has A=1 twice.']],
  extends: [
    [
      '5:5',
      'compose.notForSwarm',
      'extends is only for Docker Compose. Swarm does not support it in services.web.',
    ],
  ],
  externalDriver: [['8:13', 'compose.conflict', 'The volume data is external, so it cannot set “driver”.']],
  externalTwoNames: [['8:22', 'compose.conflict', 'The network front has two names: a and b.']],
  flagAsText: [['5:10', 'compose.type', 'tty must be true or false, but is the string “true”.']],
  flagKey: [['6:7', 'compose.key', 'The key true is not a string.']],
  flagYes: [['5:16', 'compose.type', 'read_only must be true or false, but is the string “yes”.']],
  healthTest: [['6:13', 'compose.type', 'test must be a string or a list, but is a mapping.']],
  imageNumber: [['4:12', 'compose.type', 'image must be a string, but is the number 5.']],
  ipamGateway: [
    [
      '10:11',
      'compose.notForSwarm',
      'gateway is only for Docker Compose. Swarm does not support it in networks.front.ipam.config[0].',
    ],
  ],
  labelsText: [['5:13', 'compose.type', 'labels must be a mapping or a list, but is the string “a=b”.']],
  listTop: [['1:1', 'compose.notMapping', 'The file must be a mapping of keys to values.']],
  memLimit: [
    [
      '5:5',
      'compose.notForSwarm',
      'mem_limit is only for Docker Compose. Swarm does not support it in services.web.',
    ],
  ],
  memoryUnit: [['8:19', 'compose.size', 'memory is not a valid size: “5X”.']],
  mergeText: [['5:5', 'compose.merge', 'The merge key (<<) takes a mapping, or a list of mappings.']],
  misplacedKey: [['5:5', 'compose.unknownKey', 'Unknown key replicas in services.web.']],
  misplacedTop: [['5:5', 'compose.unknownKey', 'Unknown key services in services.web.']],
  missingColon: [
    ['5:5', 'compose.yaml', 'This line has no colon, so it is read as part of a multiline key.'],
  ],
  modeText: [['7:15', 'compose.type', 'mode must be a number, but is the string “0440”.']],
  mountColons: [
    ['6:9', 'compose.mount', 'The mount “data::/data” is not valid: there is nothing between two colons.'],
  ],
  mountEmpty: [['6:9', 'compose.mount', 'The mount “” is not valid: it is empty.']],
  mountNoType: [['6:9', 'compose.missing', 'volumes[0] is missing the required key “type”.']],
  nameWithBlank: [['3:3', 'compose.name', 'my web is not a valid name in services.']],
  networkAttach: [['7:5', 'compose.unknownKey', 'Unknown key atachable in networks.front.']],
  networkUndefined: [['5:16', 'compose.undefined', 'The network frontt is not declared in this file.']],
  noImage: [['4:5', 'compose.missing', 'The service web has no image.']],
  numberKey: [['3:3', 'compose.key', 'The key 1 is not a string.']],
  onlyComment: [['1:1', 'compose.empty', 'The file is empty.']],
  openBrace: [['5:13', 'compose.yaml', 'A bracket is not closed: } is missing.']],
  openBracket: [['5:14', 'compose.yaml', 'A bracket is not closed: ] is missing.']],
  openQuote: [['1:10', 'compose.yaml', 'A quote is not closed.']],
  openSingleQuote: [['5:14', 'compose.yaml', 'A quote is not closed.']],
  order: [['7:16', 'compose.value', 'order must be start-first or stop-first, not “start-frist”.']],
  percent: [['1:1', 'compose.yaml', 'This line starts with % but is not a valid YAML directive.']],
  placementText: [
    ['6:18', 'compose.type', 'placement must be a mapping, but is the string “node.role == manager”.'],
  ],
  portHostIp: [
    [
      '7:9',
      'compose.notForSwarm',
      'host_ip is only for Docker Compose. Swarm does not support it in services.web.ports[0].',
    ],
  ],
  portKey: [['7:9', 'compose.unknownKey', 'Unknown key publish in services.web.ports[0].']],
  portProtocol: [
    ['6:9', 'compose.port', 'The port “80:80/tpc” is not valid: tpc is not a supported protocol.'],
  ],
  portRange: [
    [
      '6:9',
      'compose.port',
      'The port “8000-8002:80-81” is not valid: the two ranges have different lengths.',
    ],
  ],
  portTooLarge: [
    ['6:9', 'compose.port', 'The port “70000:80” is not valid: 70000 is not a port from 0 to 65535.'],
  ],
  portTwice: [['7:9', 'compose.duplicate', 'ports has 80:80 twice.']],
  portsText: [['5:12', 'compose.type', 'ports must be a list, but is the string “80:80”.']],
  profiles: [
    [
      '5:5',
      'compose.notForSwarm',
      'profiles is only for Docker Compose. Swarm does not support it in services.web.',
    ],
  ],
  replicasNegative: [['6:17', 'compose.range', 'replicas cannot be less than 0.']],
  replicasText: [['6:17', 'compose.type', 'replicas must be a whole number, but is the string “3”.']],
  secretDriverFile: [['6:30', 'compose.conflict', 'The secret key cannot have both a driver and a file.']],
  secretEnvironment: [
    [
      '7:5',
      'compose.notForSwarm',
      'environment is only for Docker Compose. Swarm does not support it in secrets.key.',
    ],
  ],
  secretFileMissing: [['8:11', 'compose.fileMissing', 'The file ./key.txt was not found.']],
  secretNoContent: [['6:8', 'compose.missing', 'The secret key has no content.']],
  secretUndefined: [['5:15', 'compose.undefined', 'The secret key is not declared in this file.']],
  serviceCpus: [
    [
      '5:5',
      'compose.notForSwarm',
      'cpus is only for Docker Compose. Swarm does not support it in services.web.',
    ],
  ],
  serviceNull: [['3:7', 'compose.type', 'web must be a mapping, but is empty.']],
  serviceText: [['3:8', 'compose.type', 'web must be a mapping, but is the string “app:1”.']],
  servicesList: [['3:3', 'compose.type', 'services must be a mapping, but is a list.']],
  servicesNull: [['2:10', 'compose.type', 'services must be a mapping, but is empty.']],
  several: [
    ['4:5', 'compose.unknownKey', 'Unknown key imag in services.web.'],
    ['5:12', 'compose.type', 'ports must be a list, but is the number 80.'],
    ['7:7', 'compose.unknownKey', 'Unknown key replica in services.web.deploy.'],
    ['9:12', 'compose.type', 'image must be a string, but is the number 5.'],
    ['10:14', 'compose.type', 'restart must be a string, but is the number 1.'],
    ['11:1', 'compose.unknownKey', 'Unknown key network in a stack file.'],
  ],
  tabIndent: [
    ['3:1', 'compose.yaml', 'The line is indented with a tab, which YAML forbids.'],
    ['4:1', 'compose.yaml', 'The line is indented with a tab, which YAML forbids.'],
  ],
  textTop: [['1:1', 'compose.notMapping', 'The file must be a mapping of keys to values.']],
  tmpfsSize: [['8:23', 'compose.range', 'size must be at least 0.']],
  tooNewExtension: [
    ['2:1', 'compose.versionTooOld', 'x-more requires version 3.4 or later, but the file uses 3.3.'],
  ],
  tooNewForm: [
    [
      '6:9',
      'compose.versionTooOld',
      'The long form of ports[0] requires version 3.2 or later, but the file uses 3.1.',
    ],
  ],
  tooNewKey: [['5:5', 'compose.versionTooOld', 'init requires version 3.7 or later, but the file uses 3.3.']],
  tooNewSection: [
    ['5:1', 'compose.versionTooOld', 'secrets requires version 3.1 or later, but the file uses 3.0.'],
  ],
  topName: [
    [
      '2:1',
      'compose.notForSwarm',
      'name is only for Docker Compose. Swarm does not support it in a stack file.',
    ],
  ],
  twoColons: [
    ['5:14', 'compose.yaml', 'This line has a second colon where a value is expected.'],
    ['5:20', 'compose.yaml', 'This line has a second colon where a value is expected.'],
  ],
  ulimitFloat: [
    ['5:23', 'compose.type', 'The ulimit “nofile” must be a whole number or have soft and hard values.'],
  ],
  ulimitHalf: [['6:15', 'compose.missing', 'nofile is missing the required key “hard”.']],
  unknownAlias: [['5:13', 'compose.alias', 'There is no anchor &nowhere above this alias.']],
  unknownKey: [['5:5', 'compose.unknownKey', 'Unknown key imagee in services.web.']],
  unknownTop: [['5:1', 'compose.unknownKey', 'Unknown key service in a stack file.']],
  variable: [['5:12', 'compose.variable', '${1} is not a valid variable reference.']],
  variableMissing: [['5:14', 'compose.variableMissing', 'The variable WHO has no value: tell who']],
  variableType: [
    ['6:17', 'compose.variableType', 'replicas expands to “many”, which is not a whole number.'],
  ],
  version2: [
    ['1:10', 'compose.version', 'Version 2.4 is only for Docker Compose. Swarm supports 3.0 to 3.13.'],
  ],
  version399: [['1:10', 'compose.version', 'Swarm does not support file format version 3.99.']],
  version4: [['1:10', 'compose.version', 'Swarm does not support file format version 4.']],
  versionNumber: [['1:10', 'compose.type', 'version must be a string, but is the number 3.8.']],
  volumeUndefined: [['6:9', 'compose.undefined', 'The volume data is not declared in this file.']],
}
