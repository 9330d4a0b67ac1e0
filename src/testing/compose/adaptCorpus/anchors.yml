x-logging: &logging
  driver: json-file
  options: { max-size: '10m' }
x-base: &base
  restart: unless-stopped
  logging: *logging
  build:
    context: .
    args:
      VERSION: '1.2'
      PASSWORD: hunter2
services:
  a:
    <<: *base
    command: ['a'] # the first
  b:
    <<: [*base]
    restart: 'no'
  c:
    image: nginx:1.27
    logging: *logging
