-- A copy of the `version` in package.json. The host of a node does not have that file.
return '0.12.0'
