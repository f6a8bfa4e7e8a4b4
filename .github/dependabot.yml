version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # These must change together.
      network:
        patterns: ['io.grpc:*', 'io.netty:*', 'com.google.protobuf:*', 'com.google.api.grpc:*']
      other-libraries:
        patterns: ['*']
        exclude-patterns: ['org.apache.ratis:*', 'org.rocksdb:*']
        update-types: [minor, patch]
    # pom.xml has the reason for each of these limits.
    ignore:
      - dependency-name: 'io.netty:*'
        versions: ['[4.2,)']
      - dependency-name: 'com.google.protobuf:*'
        versions: ['[4,)']

  - package-ecosystem: npm
    directories: [/integrations/node, /integrations/node/examples/prisma, /tests/acceptance-tests/src/test/libraries]
    schedule:
      interval: monthly
    groups:
      tools:
        patterns: ['*']

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
