print "a file for Python 2"
