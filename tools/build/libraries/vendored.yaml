# Libraries and fonts inside the files of packages that we ship. No package.json names these copies.
#
#   package@version:
#     copy@version: SPDX expression © copyright holders
#
# The build refuses any other version of a package in this file. After an update, compare the entry with the sources that its
# comment names. A copy has no version if the version is unknown. The prefix "generic:" marks what is no npm package.

# Fonts in dist/style.css: see their name tables.
graphiql@6.1.2:
  generic:codicon@1.15: CC-BY-4.0 © Microsoft Corporation
  generic:fira-code@5.002: OFL-1.1 © 2014-2020 The Fira Code Project Authors
  generic:roboto@2.137: Apache-2.0 © 2011 Google Inc.

monaco-editor@0.57.0:
  # The headers of their files in esm/vs/base.
  dompurify@3.4.15: Apache-2.0 OR MPL-2.0 © Cure53 and other contributors
  marked@14.0.0: MIT © 2011-2024 Christopher Jeffrey
  generic:node-path@22.15.0: MIT © Joyent, Inc. and other Node contributors
  generic:codicon: CC-BY-4.0 © Microsoft Corporation
  # The folders of esm/external that the JSON mode imports, with the versions in package-lock.json at the commit of the release.
  '@vscode/l10n@0.0.18': MIT © Microsoft Corporation
  jsonc-parser@3.2.1: MIT © Microsoft
  vscode-json-languageservice@5.3.11: MIT © Microsoft; 2013, Nick Fitzgerald
  vscode-languageserver-textdocument@1.0.11: MIT © Microsoft Corporation
  vscode-languageserver-types@3.17.5: MIT © Microsoft Corporation
  vscode-uri@3.0.8: MIT © Microsoft

# The libraries of its third-party notices in the files that GraphiQL loads: standalone, and the plugins babel, estree and graphql.
prettier@3.10.3:
  '@babel/code-frame@8.0.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-validator-identifier@8.0.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/parser@8.1.0': MIT © 2012-2014 various contributors
  deno-path-from-file-url@0.0.7: MIT © fisker Cheung
  diff@9.0.0: BSD-3-Clause © 2009-2015, Kevin Decker
  emoji-regex@11.0.0: MIT © Mathias Bynens
  escape-string-regexp@5.0.0: MIT © Sindre Sorhus
  get-east-asian-width@1.7.0: MIT © Sindre Sorhus
  graphql@17.1.0: MIT © GraphQL Contributors
  is-es5-identifier-name@1.1.0: MIT © fisker Cheung
  jest-docblock@30.5.0: MIT © Meta Platforms, Inc. and affiliates
  leven@4.1.0: MIT © Sindre Sorhus
  narrow-emojis@0.0.3: MIT © fisker Cheung
  vnopts@2.0.5: MIT © Ika

# The headers of crc32.js and fd-slicer.js.
yauzl@3.4.0:
  buffer-crc32@0.2.13: MIT © Brian J. Brennan
  fd-slicer: MIT © Andrew Kelley

jiti@2.7.0:
  # Paths in dist/*.cjs.
  '@babel/core@7.29.0': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/generator@7.29.1': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-annotate-as-pure@7.27.3': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-create-class-features-plugin@7.29.3': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-globals@7.28.0': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-member-expression-to-functions@7.28.5': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-module-imports@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-module-transforms@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-optimise-call-expression@7.27.1': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-plugin-utils@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-replace-supers@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-simple-access@7.27.1': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-skip-transparent-expression-wrappers@7.27.1': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-string-parser@7.27.1': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-validator-identifier@7.28.5': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helper-validator-option@7.27.1': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/helpers@7.29.2': MIT © 2014-present Sebastian McKenzie and other contributors; Facebook, Inc.
  '@babel/parser@7.29.3': MIT © 2012-2014 various contributors
  '@babel/plugin-proposal-decorators@7.29.0': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-syntax-class-properties@7.12.13': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-syntax-decorators@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-syntax-import-assertions@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-syntax-jsx@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-syntax-typescript@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-transform-destructuring@7.28.5': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-transform-explicit-resource-management@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-transform-export-namespace-from@7.27.1': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-transform-modules-commonjs@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-transform-react-jsx@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/plugin-transform-typescript@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/preset-typescript@7.28.5': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/template@7.28.6': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/traverse@7.29.0': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/types@7.29.0': MIT © 2014-present Sebastian McKenzie and other contributors
  '@jridgewell/gen-mapping@0.3.13': MIT © 2024 Justin Ridgewell
  '@jridgewell/remapping@2.3.5': MIT © 2024 Justin Ridgewell
  '@jridgewell/resolve-uri@3.1.2': MIT © 2019 Justin Ridgewell
  '@jridgewell/sourcemap-codec@1.5.5': MIT © 2024 Justin Ridgewell
  '@jridgewell/trace-mapping@0.3.31': MIT © 2024 Justin Ridgewell
  babel-plugin-parameter-decorator@1.0.16: MIT © Warner
  convert-source-map@2.0.0: MIT © 2013 Thorsten Lorenz
  debug@4.4.3: MIT © 2014-2017 TJ Holowaychuk; 2018-2021 Josh Junon
  gensync@1.0.0-beta.2: MIT © 2018 Logan Smyth
  get-tsconfig@4.14.0: MIT © Hiroki Osame
  has-flag@4.0.0: MIT © Sindre Sorhus
  jsesc@3.1.0: MIT © Mathias Bynens
  json5@2.2.3: MIT © 2012-2018 Aseem Kishore and others
  mlly@1.8.2: MIT © Pooya Parsa
  ms@2.1.3: MIT © 2020 Vercel, Inc.
  resolve-pkg-maps@1.0.0: MIT © Hiroki Osame
  semver@6.3.1: ISC © Isaac Z. Schlueter and Contributors
  supports-color@7.2.0: MIT © Sindre Sorhus
  # Inlined without a path. Each version is the lowest that the package.json of jiti or mlly allows.
  acorn@8.16.0: MIT © 2012-2022 various contributors
  escape-string-regexp@5.0.0: MIT © Sindre Sorhus
  import-meta-resolve@4.2.0: MIT © Titus Wormer; Node.js contributors
  pathe@2.0.3: MIT © Pooya Parsa - Daniel Roe; Joyent, Inc. and other Node contributors; 2023-present Fabio Spampinato
  std-env@4.1.0: MIT © Pooya Parsa
  ufo@1.6.3: MIT © Pooya Parsa
  yoctocolors@2.1.2: MIT © Sindre Sorhus

# Paths in build/static/js/middleware.js.map, with the versions in yarn.lock at the commit of the release.
graphql-playground-react@1.7.28:
  '@babel/runtime@7.13.10': MIT © 2014-present Sebastian McKenzie and other contributors
  '@babel/runtime@7.9.2': MIT © 2014-present Sebastian McKenzie and other contributors
  '@emotion/is-prop-valid@0.8.8': MIT © Emotion team and other contributors
  '@emotion/memoize@0.7.4': MIT © Emotion team and other contributors
  '@emotion/unitless@0.7.5': MIT © Emotion team and other contributors
  '@redux-saga/core@1.1.3': MIT © Redux-Saga team and other contributors
  '@redux-saga/deferred@1.1.2': MIT © Redux-Saga team and other contributors
  '@redux-saga/delay-p@1.1.2': MIT © Redux-Saga team and other contributors
  '@redux-saga/is@1.1.2': MIT © Redux-Saga team and other contributors
  '@redux-saga/symbols@1.1.2': MIT © Redux-Saga team and other contributors
  '@wry/equality@0.1.11': MIT © 2019 Ben Newman
  apollo-link@1.2.13: MIT © 2016 - 2017 Meteor Development Group, Inc.
  apollo-link-http@1.5.16: MIT © 2016 - 2017 Meteor Development Group, Inc.
  apollo-link-http-common@0.2.15: MIT © 2016 - 2017 Meteor Development Group, Inc.
  apollo-link-ws@1.0.19: MIT © 2016 - 2017 Meteor Development Group, Inc.
  apollo-utilities@1.3.3: MIT © 2018 Meteor Development Group, Inc.
  asap@2.0.6: MIT © 2009–2014 Contributors
  assert@1.5.0: MIT © Joyent, Inc. and other Node contributors
  backo2@1.0.2: MIT © the authors of backo2
  base64-js@1.3.1: MIT © 2014 Jameson Little
  buffer@4.9.2: MIT © Feross Aboukhadijeh, and other contributors
  codemirror@5.58.1: MIT © 2017 Marijn Haverbeke and others
  codemirror-graphql@0.12.3: MIT © 2020 GraphQL Contributors
  copy-to-clipboard@3.3.1: MIT © 2017 sudodoki
  cuid@1.3.8: MIT © 2012 Eric Elliott
  decode-uri-component@0.2.0: MIT © 2017, Sam Verschueren
  escape-html@1.0.3: MIT © 2012-2013 TJ Holowaychuk; 2015 Andreas Lubbe; 2015 Tiancheng "Timothy" Gu
  esprima@4.0.1: BSD-2-Clause © JS Foundation and other contributors
  eventemitter3@3.1.2: MIT © 2014 Arnout Kazemier
  exenv@1.2.2: BSD-3-Clause © 2013-2015, Facebook, Inc.
  fast-json-stable-stringify@2.1.0: MIT © 2017 Evgeny Poberezkin; 2013 James Halliday
  graphiql@0.17.5: MIT © 2019 GraphQL Contributors
  graphql@15.3.0: MIT © GraphQL Contributors
  graphql-language-service-interface@2.4.2: MIT © 2021 GraphQL Contributors
  graphql-language-service-parser@1.6.4: MIT © 2021 GraphQL Contributors
  graphql-language-service-utils@2.4.3: MIT © 2021 GraphQL Contributors
  hoist-non-react-statics@3.3.2: BSD-3-Clause © 2015, Yahoo! Inc.
  ieee754@1.1.13: BSD-3-Clause © 2008 Fair Oaks Labs, Inc.
  immutable@4.0.0-rc.12: MIT © 2014-present, Lee Byron and other contributors
  inherits@2.0.3: ISC © Isaac Z. Schlueter
  invariant@2.2.4: MIT © 2013-present, Facebook, Inc.
  is-what@3.7.1: MIT © 2018 Luca Ban - Mesqueeb
  isarray@1.0.0: MIT © Julian Gruber
  js-yaml@3.13.1: MIT © 2011-2015 Vitaly Puzrin
  just-curry-it@3.1.0: MIT © 2016 angus croll
  keycode@2.2.0: MIT © 2014 Tim Oxley
  linkify-it@2.2.0: MIT © 2015 Vitaly Puzrin
  linkify-it@3.0.3: MIT © 2015 Vitaly Puzrin
  lodash@4.17.15: MIT © OpenJS Foundation and other contributors
  lru-cache@6.0.0: ISC © Isaac Z. Schlueter and Contributors
  markdown-it@10.0.0: MIT © 2014 Vitaly Puzrin, Alex Kocharin
  markdown-it@12.2.0: MIT © 2014 Vitaly Puzrin, Alex Kocharin
  mdurl@1.0.1: MIT © 2015 Vitaly Puzrin, Alex Kocharin; Joyent, Inc. and other Node contributors
  memoize-one@5.1.1: MIT © 2019 Alexander Reardon
  merge-anything@2.4.4: MIT © 2018 Luca Ban - Mesqueeb
  object-assign@4.1.1: MIT © Sindre Sorhus
  prettier@2.0.2: MIT © James Long and contributors
  process@0.11.10: MIT © 2013 Roman Shtylman
  promise@8.0.1: MIT © 2014 Forbes Lindesay
  prop-types@15.7.2: MIT © 2013-present, Facebook, Inc.
  punycode@1.4.1: MIT © Mathias Bynens
  query-string@5.1.1: MIT © Sindre Sorhus
  react@16.13.1: MIT © Facebook, Inc. and its affiliates
  react-copy-to-clipboard@5.0.2: MIT © 2016 Nik Butenko
  react-dom@16.13.1: MIT © Facebook, Inc. and its affiliates
  react-fast-compare@2.0.4: MIT © 2018 Formidable Labs; 2017 Evgeny Poberezkin
  react-helmet@5.2.1: MIT © 2015 NFL
  react-input-autosize@2.2.2: MIT © 2018 Jed Watson
  react-is@16.13.1: MIT © Facebook, Inc. and its affiliates
  react-lifecycles-compat@3.0.4: MIT © 2013-present, Facebook, Inc.
  react-modal@3.11.2: MIT © 2017 Ryan Florence
  react-redux@7.2.3: MIT © 2015-present Dan Abramov
  react-side-effect@1.2.0: MIT © 2015 Dan Abramov
  react-sortable-hoc@0.8.4: MIT © 2016, Claudéric Demers
  reduce-reducers@0.4.3: MIT © Andrew Clark
  redux@4.0.5: MIT © 2015-present Dan Abramov
  redux-actions@2.6.5: MIT © Andrew Clark
  redux-immutable@4.0.0: BSD-3-Clause © 2016, Gajus Kuizinas
  redux-saga@1.1.3: MIT © Redux-Saga team and other contributors
  reselect@4.0.0: MIT © 2015-2018 Reselect Contributors
  scheduler@0.19.1: MIT © Facebook, Inc. and its affiliates
  shallowequal@1.1.0: MIT © 2017 Alberto Leal
  strict-uri-encode@1.1.0: MIT © Kevin Mårtensson
  styled-components@4.4.1: MIT © Glen Maddern
  stylis@3.5.4: MIT © 2016 Sultan Tarimo
  stylis-rule-sheet@0.0.10: MIT © Sultan Tarimo
  subscriptions-transport-ws@0.9.18: MIT © 2015 - 2016 Meteor Development Group, Inc.
  symbol-observable@1.2.0: MIT © Sindre Sorhus; Ben Lesh
  to-camel-case@1.0.0: MIT © the authors of to-camel-case
  to-no-case@1.0.2: MIT © the authors of to-no-case
  to-space-case@1.0.0: MIT © the authors of to-space-case
  toggle-selection@1.0.6: MIT © sudodoki
  ts-invariant@0.4.4: MIT © 2019 Apollo GraphQL
  tslib@1.11.1: Apache-2.0 © Microsoft Corporation
  uc.micro@1.0.6: MIT © Mathias Bynens
  util@0.11.1: MIT © Joyent, Inc. and other Node contributors
  vscode-languageserver-types@3.15.1: MIT © Microsoft Corporation
  warning@4.0.3: MIT © 2013-present, Facebook, Inc.
  webpack@4.44.1: MIT © JS Foundation and other contributors
  whatwg-fetch@2.0.4: MIT © GitHub, Inc.
  yallist@4.0.0: ISC © Isaac Z. Schlueter and Contributors
  zen-observable@0.8.15: MIT © 2018 zenparsing (Kevin Smith)
  zen-observable-ts@0.8.20: MIT © 2018 zenparsing (Kevin Smith); 2016 - 2018 Meteor Development Group, Inc.
