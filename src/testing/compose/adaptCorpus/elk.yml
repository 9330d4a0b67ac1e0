version: '2.2'
services:
  es01:
    image: elasticsearch:7.17.0
    container_name: es01
    environment:
      - node.name=es01
      - discovery.seed_hosts=es02
      - bootstrap.memory_lock=true
      - 'ES_JAVA_OPTS=-Xms512m -Xmx512m'
    ulimits:
      memlock: { soft: -1, hard: -1 }
    volumes: ['data01:/usr/share/elasticsearch/data']
    ports: ['9200:9200']
    networks: [elastic]
  es02:
    image: elasticsearch:7.17.0
    container_name: es02
    ulimits:
      memlock:
        soft: -1
        hard: -1
    volumes:
      - data02:/usr/share/elasticsearch/data
    networks:
      - elastic
  kibana:
    image: kibana:7.17.0
    environment: { SERVER_NAME: kibana, ELASTICSEARCH_HOSTS: '["http://es01:9200"]' }
    ports: ['127.0.0.1:5601:5601']
    depends_on: [es01]
    networks: [elastic]
    mem_limit: ${KIBANA_MEMORY:-1g}
volumes:
  data01: { driver: local }
  data02: { driver: local }
networks:
  elastic: { driver: bridge }
