schema: http://127.0.0.1:4000/schema.graphql
documents: ./src/**/*.graphql
generates:
  ./src/generated.ts:
    plugins: [typescript-operations, typed-document-node]
    config:
      useTypeImports: true
      strictScalars: true
      scalars:
        Base64: string
        BigInt: string
        Date: string
        DateTime: string
        Decimal: string
        JSON: unknown
        UUID: string
