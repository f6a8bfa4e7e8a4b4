// Keeps this folder out of the module of the other tests. The script ../build finds the libraries without modules.
module libraries

go 1.25
