// Keeps this folder out of the module of the other tests. The script build finds the libraries without modules.
module traced

go 1.25
