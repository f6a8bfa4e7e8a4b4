// Keeps this folder out of the module of the other tests. The script run finds the libraries without modules.
module libraries

go 1.25
